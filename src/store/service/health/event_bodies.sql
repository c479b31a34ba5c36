-- Counts the projection items that are claimed repeatedly although their event has no body (facts §6.37), and returns
-- the oldest. No index finds them, and each claim moves them within the table. So the limit applies only to the lookups.
WITH repeated AS MATERIALIZED (
    SELECT w.event_work_id, w.event_id, w.stream_id, w.perspective_name, w.attempts, w.created_at
    FROM perspective_rows AS w
    WHERE ($stream::uuid IS NULL OR w.stream_id = $stream) AND w.attempts > 1 AND is_unprocessed(w) AND NOT is_collective(w)
    LIMIT $max_rows::int
), bodiless AS (
    SELECT * FROM repeated AS w WHERE lacks_body(w.event_id)
)
SELECT total.count, ((SELECT count(*) FROM repeated) = $max_rows) IS TRUE AS partial,
       oldest.perspective_name::text AS name, oldest.created_at AS since, oldest.stream_id,
       oldest.event_work_id AS message_id, oldest.attempts
FROM (SELECT count(*) FROM bodiless) AS total
LEFT JOIN (SELECT * FROM bodiless ORDER BY created_at, event_work_id LIMIT 1) AS oldest ON true
