-- The outbox message that has been due the longest. No index is ordered by that, so there are three searches: for rows
-- with neither a lease nor a schedule, for older ones with a schedule, and for the remaining older ones.
WITH RECURSIVE ready AS NOT MATERIALIZED (
    SELECT w.message_id, w.created_at, w.scheduled_for, w.instance_id, w.lease_expiry, w.status
    FROM outbox_rows AS w
    WHERE w.processed_at IS NULL AND w.coalesce_group IS NULL AND NOT has_own_wait(w)
), oldest_unleased AS (
    SELECT r.message_id, r.created_at AS since
    FROM ready AS r
    WHERE r.scheduled_for IS NULL AND r.instance_id IS NULL
    -- The first column lets the planner take the order from idx_outbox_held_arrival.
    ORDER BY r.instance_id, since, message_id
    LIMIT 1
), older AS NOT MATERIALIZED (
    SELECT * FROM ready AS r WHERE r.created_at <= coalesce((SELECT since FROM oldest_unleased), 'infinity')
), statuses AS (
    -- The distinct statuses, with one index lookup for each.
    SELECT min(w.status) AS status FROM outbox_rows AS w
    UNION ALL
    SELECT (SELECT min(w.status) FROM outbox_rows AS w WHERE w.status > previous.status)
    FROM statuses AS previous
    WHERE previous.status IS NOT NULL
)
SELECT message_id, since FROM oldest_unleased
UNION ALL
(SELECT r.message_id, due_since(r) AS since FROM older AS r WHERE r.scheduled_for IS NOT NULL ORDER BY since, message_id LIMIT 1)
UNION ALL
-- These are leased. The index of leases isn't ordered by age, but idx_outbox_status_created_at is, within each status.
SELECT oldest.message_id, oldest.since
FROM statuses AS s
CROSS JOIN LATERAL (
    SELECT r.message_id, r.created_at AS since
    FROM older AS r
    WHERE r.status = s.status AND r.scheduled_for IS NULL
    ORDER BY since, message_id
    LIMIT 1
) AS oldest
-- Debug mode keeps every published row.
WHERE (s.status & published_bit()) = 0
ORDER BY since, message_id
LIMIT 1
