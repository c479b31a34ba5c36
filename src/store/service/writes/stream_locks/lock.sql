-- Streams are hashed into 64 lanes. Each stream gets an exclusive lock, and its lane a shared one. If that would fill
-- more than a third of the server's lock table, only the lanes are locked, exclusively.
--
-- The locks are named after replays, and the name must stay: during an upgrade, two versions must exclude each other.
WITH stream AS (
    SELECT DISTINCT hashtext(id::text) AS number FROM unnest($streams::uuid[]) AS stream (id)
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
    -- Every session takes the locks in this order, which prevents deadlocks.
    ORDER BY kind, number
) AS lock
