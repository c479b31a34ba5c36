-- The runs that have failed in a stream, and then those that should have finished by now (facts §18.6). Each has one of
-- its failed streams as an example, or else a pending one. No index has the failed streams.
WITH failed AS (
    SELECT DISTINCT ON (s.run_id) s.run_id, s.stream_id, s.error, count(*) OVER (PARTITION BY s.run_id) AS count
    FROM wh_multi_stream_run_streams AS s
    WHERE s.outcome = 2
    ORDER BY s.run_id, s.stream_id
)
SELECT r.run_id, r.command_type::text, r.created_at, run.is_overdue, coalesce(f.count, 0) AS failed_count,
       coalesce(f.stream_id, pending.stream_id) AS stream_id, error_start(coalesce(f.error, pending.error)) AS error
FROM wh_multi_stream_runs AS r
CROSS JOIN LATERAL (SELECT r.completed_at IS NULL AND r.created_at < now() - interval '1 day') AS run (is_overdue)
LEFT JOIN failed AS f ON f.run_id = r.run_id
LEFT JOIN LATERAL (
    SELECT s.stream_id, s.error
    FROM wh_multi_stream_run_streams AS s
    WHERE f.run_id IS NULL AND s.run_id = r.run_id AND s.outcome IS NULL
    ORDER BY s.stream_id
    LIMIT 1
) AS pending ON true
WHERE f.run_id IS NOT NULL OR run.is_overdue
ORDER BY f.run_id IS NULL, r.created_at DESC, r.run_id
