-- Finds the first outbox row beyond the newest or oldest ones. Message ids are UUIDv7, so the primary key sorts by
-- time.
SELECT edge.message_id
FROM (
    (SELECT w.message_id FROM outbox_rows AS w WHERE $newest_first ORDER BY w.message_id DESC OFFSET $rows_to_skip::int
     LIMIT 1)
    UNION ALL
    (SELECT w.message_id FROM outbox_rows AS w WHERE NOT $newest_first ORDER BY w.message_id OFFSET $rows_to_skip::int
     LIMIT 1)
) AS edge
WHERE $only_if_failed_over::int IS NULL OR (
    -- The order makes the planner use idx_outbox_status_created_at.
    SELECT true FROM outbox_rows AS f WHERE f.status >= failed_bit() AND has_failed_bit(f)
    ORDER BY f.status OFFSET $only_if_failed_over::int LIMIT 1
)
