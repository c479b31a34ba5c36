-- needs: wh_outbox
-- Finds the first outbox row beyond the oldest ones. Message ids are UUIDv7, so the primary key sorts by time.
-- $1 rows before it  $2 only if more than this many rows have failed (null: always)
SELECT w.message_id
FROM wh_outbox AS w
WHERE $2::int IS NULL OR (
    -- The order makes the planner use idx_outbox_failure_reason.
    SELECT true FROM wh_outbox AS f WHERE (f.status & 32768) = 32768 ORDER BY f.failure_reason OFFSET $2::int LIMIT 1
)
ORDER BY w.message_id
OFFSET $1::int LIMIT 1
