-- Resolves the ids of events and dead letters to their streams, and that of an earlier rebuild to the streams that need
-- another. Any other id stands for itself.
SELECT coalesce((SELECT e.stream_id FROM wh_event_store AS e WHERE e.event_id = asked.id), d.stream_id, asked.id) AS stream_id,
       CASE WHEN is_projection_item(d) THEN projection_of(d)::text END AS projection
FROM unnest($ids::uuid[]) AS asked (id)
LEFT JOIN LATERAL (dead_letter_by_id(asked.id)) AS d ON true
WHERE asked.id NOT IN (SELECT run.operation_id FROM own_run AS run)
UNION ALL
SELECT s.stream_id, s.projection
FROM own_run AS run
JOIN wh_multi_stream_run_streams AS member ON member.run_id = run.run_id
JOIN latest_rebuild AS s ON s.stream_id = member.stream_id AND s.projection = run.projection
WHERE run.operation_id = ANY ($ids) AND (s.outcome = 2 OR s.was_disturbed)
