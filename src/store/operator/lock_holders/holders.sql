-- Lists the other sessions that hold a lock in our schema, each with the lock that blocks the most. It needs no
-- privileges, but the start of another role's transaction is visible only with pg_read_all_stats.
WITH held AS MATERIALIZED (
    SELECT l.pid, c.relname::text AS table_name,
           -- An advisory lock may belong to the session, and outlast its transactions.
           CASE WHEN l.locktype = 'relation' THEN l.virtualtransaction END AS transaction_id,
           l.mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')
               AND (l.locktype, l.mode) <> ('advisory', 'ShareLock') AS is_exclusive,
           -- What the lock keeps others from, or null if it doesn't matter.
           CASE
               -- pg_locks splits a single key, which objsubid 1 marks, into its halves.
               WHEN l.locktype = 'advisory' AND l.objsubid = 1 THEN CASE
                   WHEN l.classid::bigint << 32 | l.objid::bigint = hashtext('whizbang_operator migrations') THEN 'migrations'
               END
               WHEN l.locktype = 'advisory' THEN CASE
                   WHEN l.classid::bigint = lock_key_of('whizbang-cli findings') THEN 'findings'
                   WHEN l.classid::bigint = lock_key_of('whizbang_operator.operation')
                    AND ($operation::uuid IS NULL OR l.objid::bigint = lock_key_of($operation::uuid::text)) THEN 'operation'
               END
               WHEN c.oid IS NULL THEN NULL
               WHEN l.mode IN ('AccessShareLock', 'ShareUpdateExclusiveLock')
                   THEN CASE WHEN $include_readers::boolean THEN 'read' END
               -- Every change waits for the head of the audit chain.
               WHEN c.relname = 'audit_head' THEN 'chain'
               WHEN l.mode IN ('RowShareLock', 'RowExclusiveLock') THEN 'rows'
               ELSE 'table'
           END AS kind
    FROM pg_locks AS l
    LEFT JOIN pg_class AS c
        ON c.oid = l.relation AND c.relkind = 'r' AND c.relnamespace = to_regnamespace('whizbang_operator')
    WHERE l.granted AND l.pid <> pg_backend_pid() AND l.locktype IN ('relation', 'advisory')
      AND l.database = (SELECT d.oid FROM pg_database AS d WHERE d.datname = current_database())
), holder AS MATERIALIZED (
    SELECT DISTINCT ON (h.pid)
           h.pid, h.kind, h.table_name, h.transaction_id, a.usename::text AS role,
           nullif(a.application_name, '') AS application, (a.wait_event = 'SyncRep') IS TRUE AS awaits_standby,
           (extract(epoch FROM clock_timestamp() - a.xact_start) * 1000)::bigint AS open_millis
    FROM held AS h
    JOIN pg_stat_activity AS a ON a.pid = h.pid
    -- Our own changes share these locks while they run, and the server ends them if they go idle.
    WHERE h.kind IS NOT NULL
      AND (h.kind = 'chain' OR h.is_exclusive OR $include_readers::boolean
           OR a.application_name IS DISTINCT FROM 'whizbang-cli')
    ORDER BY h.pid, array_position('{chain,table,operation,findings,migrations,rows,read}'::text[], h.kind), h.table_name
)
SELECT h.*
FROM holder AS h
-- A session that waits for a row already has a lock on its table, but it is not the cause.
WHERE NOT pg_blocking_pids(h.pid) && ARRAY(SELECT other.pid FROM holder AS other)
ORDER BY h.kind <> 'chain', h.open_millis DESC NULLS LAST, h.pid
