-- The outbox message that has waited longest although it can run.
-- Rows with and without a lease are searched apart, because each has an index of its own. No index has a lease without
-- an end, which the search for stuck streams reports too.
WITH ready AS NOT MATERIALIZED (
    SELECT w.message_id, w.created_at AS since, w.instance_id, w.lease_expiry
    FROM outbox_rows AS w
    WHERE w.processed_at IS NULL AND w.coalesce_group IS NULL AND NOT has_own_wait(w)
)
(SELECT message_id, since FROM ready WHERE instance_id IS NULL ORDER BY since, message_id LIMIT 1)
UNION ALL
(SELECT message_id, since FROM ready WHERE instance_id IS NOT NULL AND lease_expiry IS NOT NULL ORDER BY since, message_id LIMIT 1)
UNION ALL
(SELECT message_id, since FROM ready WHERE is_leased_forever(ready) AND NOT is_large_work_table('wh_outbox')
 ORDER BY since, message_id LIMIT 1)
ORDER BY since, message_id
LIMIT 1
