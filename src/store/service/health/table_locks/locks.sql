-- For each table of a service, the first lock that keeps others from writing to it. A lock that is only requested does
-- that too. This needs no privileges, but only pg_read_all_stats shows the start of another role's transaction.
SELECT * FROM (
    SELECT DISTINCT ON (c.relname)
           c.relname::text AS table_name, l.pid, nullif(a.application_name, '') AS application,
           (extract(epoch FROM clock_timestamp() - a.xact_start) * 1000)::bigint AS open_millis,
           blocker.pid AS blocker_pid, nullif(blocker.application_name, '') AS blocker_application
    FROM pg_locks AS l
    JOIN pg_class AS c ON c.oid = l.relation AND c.relkind IN ('r', 'p') AND starts_with(c.relname::text, 'wh_')
    JOIN pg_namespace AS n ON n.oid = c.relnamespace
    JOIN pg_stat_activity AS a ON a.pid = l.pid AND a.datname = current_database()
    LEFT JOIN pg_stat_activity AS blocker ON NOT l.granted AND blocker.pid = (pg_blocking_pids(l.pid))[1]
    WHERE l.mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')
      -- On 0.962.0, the dead letters are in `public`.
      AND (n.nspname = $service OR n.nspname = 'public' AND c.relname = 'wh_dead_letters')
    ORDER BY c.relname, l.granted DESC, a.xact_start
) AS locked
ORDER BY table_name NOT IN ('wh_outbox', 'wh_inbox'), table_name
