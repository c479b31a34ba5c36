-- The row of `unprocessed` that has been due the longest. Rows without a schedule are searched separately, so that
-- an index on their age can be used.
, ready AS NOT MATERIALIZED (
    SELECT w.message_id, w.created_at, w.scheduled_for, w.instance_id, w.lease_expiry
    FROM unprocessed AS w
    WHERE NOT has_own_wait(w) AND ($include_idle OR NOT w.is_idle)
)
(SELECT r.message_id, r.created_at AS since FROM ready AS r WHERE r.scheduled_for IS NULL ORDER BY since, message_id LIMIT 1)
UNION ALL
(SELECT r.message_id, due_since(r) AS since FROM ready AS r WHERE r.scheduled_for IS NOT NULL ORDER BY since, message_id LIMIT 1)
ORDER BY since, message_id
LIMIT 1
