-- Counts the rewinds that have been pending for an hour (facts §1.5), and returns the oldest. No index finds them.
WITH overdue AS (
    SELECT c.stream_id, c.perspective_name, rewind_requested_at(c) AS since
    FROM (
        SELECT c.stream_id, c.perspective_name, c.status, c.rewind_first_flagged_at, c.rewind_flagged_at
        FROM wh_perspective_cursors AS c
        WHERE $stream::uuid IS NULL OR c.stream_id = $stream
        LIMIT $max_rows::int
    ) AS c
    WHERE must_rewind(c) AND is_rewind_overdue(c)
)
SELECT total.count, $max_rows IS NOT NULL
    AND EXISTS (SELECT FROM wh_perspective_cursors AS c OFFSET $max_rows) AS partial,
       oldest.perspective_name::text AS name, oldest.since, oldest.stream_id, NULL::uuid AS message_id,
       NULL::int AS attempts
FROM (SELECT count(*) FROM overdue) AS total
LEFT JOIN (SELECT * FROM overdue ORDER BY since, stream_id, perspective_name LIMIT 1) AS oldest ON true
