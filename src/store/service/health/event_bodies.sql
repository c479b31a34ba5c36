-- Counts the projection items that are claimed repeatedly although their event has no body (facts §6.37), and returns
-- the oldest. No index finds them.
WITH bodiless AS (
    SELECT w.*
    FROM (
        SELECT w.event_work_id, w.event_id, w.stream_id, w.perspective_name, w.attempts, w.created_at, w.processed_at
        FROM perspective_rows AS w
        WHERE $stream::uuid IS NULL OR w.stream_id = $stream
        LIMIT $max_rows::int
    ) AS w
    WHERE w.attempts > 1 AND w.processed_at IS NULL AND NOT is_collective(w)
      AND lacks_body(w.event_id)
)
SELECT total.count, $max_rows IS NOT NULL AND EXISTS (SELECT FROM perspective_rows AS w OFFSET $max_rows) AS partial,
       oldest.perspective_name::text AS name, oldest.created_at AS since, oldest.stream_id,
       oldest.event_work_id AS message_id, oldest.attempts
FROM (SELECT count(*) FROM bodiless) AS total
LEFT JOIN (SELECT * FROM bodiless ORDER BY created_at, event_work_id LIMIT 1) AS oldest ON true
