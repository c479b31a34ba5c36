-- Finds the first outbox row beyond the newest or oldest ones. Message ids are UUIDv7, so the primary key sorts by time.
-- $1 rows before it  $2 the newest  $3 only if more than this many rows have failed (null: always)
SELECT edge.message_id
FROM (
    (SELECT w.message_id FROM outbox_rows AS w WHERE $2 ORDER BY w.message_id DESC OFFSET $1::int LIMIT 1)
    UNION ALL
    (SELECT w.message_id FROM outbox_rows AS w WHERE NOT $2 ORDER BY w.message_id OFFSET $1::int LIMIT 1)
) AS edge
WHERE $3::int IS NULL OR (
    -- The order makes the planner use idx_outbox_failure_reason.
    SELECT true FROM outbox_rows AS f WHERE (f.status & 32768) = 32768 ORDER BY f.failure_reason OFFSET $3::int LIMIT 1
)
