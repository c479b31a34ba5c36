-- The latest rebuild that whizbang has asked for, of each stream and projection. The service deletes a run after a week.
WITH own_run AS MATERIALIZED (
    SELECT r.run_id, r.created_at, r.command ->> 'PerspectiveName' AS projection,
           (r.command #>> '{Origin,RequestId}')::uuid AS operation_id
    FROM (SELECT r.*, r.payload::jsonb AS command FROM wh_multi_stream_runs AS r WHERE is_own_rebuild(r) OFFSET 0) AS r
), latest_rebuild AS (
    -- The service can apply an event twice if it is stored just before the stream's turn (facts §18.6). An earlier one
    -- can cause a snapshot of the old read model.
    SELECT s.*, s.outcome = 1 AND EXISTS (
               SELECT FROM wh_event_store AS e
               WHERE e.stream_id = s.stream_id AND e.created_at BETWEEN s.created_at - interval '2 seconds' AND s.completed_at
               OFFSET 0
           ) AS was_disturbed
    FROM (
        SELECT DISTINCT ON (s.stream_id, run.projection) run.*, s.stream_id, s.outcome, s.error, s.completed_at
        FROM own_run AS run
        JOIN wh_multi_stream_run_streams AS s ON s.run_id = run.run_id
        ORDER BY s.stream_id, run.projection, run.created_at DESC
    ) AS s
)
