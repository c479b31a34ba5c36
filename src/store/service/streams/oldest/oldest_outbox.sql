-- The outbox message that has waited longest although it can run.
-- The index of waiting rows has only those without a lease, and the index of leases isn't ordered by age. So leased
-- rows are searched in idx_outbox_status_created_at, for each status, and only up to the oldest row without a lease.
WITH RECURSIVE ready AS NOT MATERIALIZED (
    SELECT w.message_id, w.created_at AS since, w.instance_id, w.status
    FROM outbox_rows AS w
    WHERE w.processed_at IS NULL AND w.coalesce_group IS NULL AND NOT has_own_wait(w)
), oldest_unleased AS (
    SELECT message_id, since FROM ready WHERE instance_id IS NULL ORDER BY since, message_id LIMIT 1
), statuses AS (
    SELECT min(w.status) AS status FROM outbox_rows AS w
    UNION ALL
    SELECT (SELECT min(w.status) FROM outbox_rows AS w WHERE w.status > previous.status)
    FROM statuses AS previous
    WHERE previous.status IS NOT NULL
)
SELECT message_id, since FROM oldest_unleased
UNION ALL
SELECT oldest.message_id, oldest.since
FROM statuses AS s
CROSS JOIN LATERAL (
    SELECT r.message_id, r.since
    FROM ready AS r
    WHERE r.status = s.status AND r.since <= coalesce((SELECT since FROM oldest_unleased), 'infinity')
    ORDER BY r.since, r.message_id
    LIMIT 1
) AS oldest
-- Debug mode keeps every published row.
WHERE (s.status & published_bit()) = 0
ORDER BY since, message_id
LIMIT 1
