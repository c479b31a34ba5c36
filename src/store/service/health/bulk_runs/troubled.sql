-- Our rebuilds with streams that need another, the other runs that have failed in a stream, and then those that should have
-- finished by now (facts §18.6). Each has one of those streams as an example. No index has the failed streams.
, failed AS (
    (SELECT DISTINCT ON (s.operation_id) s.run_id, s.operation_id, s.stream_id, s.error,
            count(*) OVER (PARTITION BY s.operation_id) AS count
     FROM (
         SELECT DISTINCT ON (s.operation_id, s.stream_id) * FROM latest_rebuild AS s
         WHERE s.outcome = 2 OR s.was_disturbed
         ORDER BY s.operation_id, s.stream_id, s.outcome DESC
     ) AS s
     ORDER BY s.operation_id, s.outcome DESC, s.stream_id)
    UNION ALL
    (SELECT DISTINCT ON (s.run_id) s.run_id, NULL, s.stream_id, s.error, count(*) OVER (PARTITION BY s.run_id)
     FROM wh_multi_stream_run_streams AS s
     WHERE s.outcome = 2 AND s.run_id NOT IN (SELECT run.run_id FROM own_run AS run)
     ORDER BY s.run_id, s.stream_id)
)
SELECT r.run_id, f.operation_id, r.command_type::text, r.created_at, run.is_overdue, coalesce(f.count, 0) AS failed_count,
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
ORDER BY f.operation_id IS NULL, f.run_id IS NULL, r.created_at DESC, r.run_id
