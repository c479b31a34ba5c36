-- What keeps a vacuum from removing rows of this database, the oldest first. Any role may read these views, but it sees when
-- a transaction began only in its own sessions.
--
-- Every snapshot is as old as the oldest running transaction, even if that is in another database. So of equally old
-- ones, that transaction comes first. A connected standby reports its snapshot only every few seconds, so it counts only
-- if it is far behind.
SELECT h.kind, h.name, h.role, h.since
FROM (
    SELECT 'session' AS kind, a.pid::text AS name, a.usename::text AS role, a.xact_start AS since,
           greatest(age(a.backend_xid), CASE WHEN sees_our_rows THEN age(a.backend_xmin) END) AS xid_age,
           (age(a.backend_xid) >= coalesce(age(a.backend_xmin), 0)) IS TRUE AS is_origin
    FROM pg_stat_activity AS a
    CROSS JOIN LATERAL (
        SELECT a.datname = current_database() OR a.datname IS NULL AND age(a.backend_xmin) >= $min_standby_lag::int
    ) AS snapshot (sees_our_rows)
    WHERE a.pid <> pg_backend_pid()
      AND a.usename IS NOT NULL AND a.pid NOT IN (SELECT v.pid FROM pg_stat_progress_vacuum AS v)
    UNION ALL
    SELECT 'prepared', p.gid, p.owner::text, p.prepared, age(p.transaction), true
    FROM pg_prepared_xacts AS p
    UNION ALL
    SELECT 'slot', s.slot_name::text, NULL, NULL, age(s.xmin), false
    FROM pg_replication_slots AS s
    WHERE NOT s.active OR age(s.xmin) >= $min_standby_lag
) AS h
WHERE h.xid_age > 0
ORDER BY h.xid_age DESC, h.is_origin DESC, h.since NULLS LAST
LIMIT 100
