-- Locks streams so that concurrent replays into one see each other. The service does not take these locks. Each stream
-- has its own lock, and shares the lock of its lane. If that would fill more than a third of the server's lock table,
-- whole lanes are locked instead.
-- $1 streams
WITH stream AS (
    SELECT DISTINCT hashtext(id::text) AS number FROM unnest($1::uuid[]) AS stream (id)
), size AS (
    SELECT count(*) > current_setting('max_locks_per_transaction')::int * current_setting('max_connections')::int / 3 AS large
    FROM stream
)
SELECT
    CASE
        WHEN lock.shared THEN pg_advisory_xact_lock_shared(hashtext(lock.kind), lock.number)::text
        ELSE pg_advisory_xact_lock(hashtext(lock.kind), lock.number)::text
    END
FROM (
    SELECT DISTINCT 'whizbang_operator.replay' AS kind, stream.number & 63 AS number, NOT size.large AS shared
    FROM stream CROSS JOIN size
    UNION ALL
    SELECT 'whizbang_operator.replay.stream', stream.number, false FROM stream CROSS JOIN size WHERE NOT size.large
    -- Everybody takes them in this order.
    ORDER BY kind, number
) AS lock
