-- The registered instances, with the signs that each one is running (facts §1.7). Every role can see the names of
-- sessions. We call the functions behind pg_stat_activity and pg_locks, because the views join extra catalogs that a new
-- backend would have to load.
SELECT i.*,
       -- Behind a pooler, an instance has neither sign. So their absence counts only if the instance has said that it
       -- connects directly, if another one has its lock, or if no program at all is connected. A new one needs a moment.
       NOT (i.has_lock OR i.has_session OR pg_is_in_recovery()) AND i.started_at < now() - interval '5 seconds'
       AND (i.connection_mode = 'direct' OR i.connection_mode = 'pooled' AND (bool_or(i.has_lock) OVER () OR i.is_alone))
           IS TRUE AS is_probably_dead
FROM (
    SELECT s.*, sessions.names IS NULL AS is_alone,
           (session_name_of(s.instance_id) = ANY (sessions.names)) IS TRUE AS has_session,
           (lock_key_of('wh_instance_alive:' || s.instance_id) = ANY (locks.keys)) IS TRUE AS has_lock
    FROM (
        SELECT NULL::int AS liveness_window_seconds, NULL::text AS lifecycle_phase, NULL::text AS connection_mode
    ) AS absent
    CROSS JOIN LATERAL (
        SELECT r.instance_id, r.host_name::text, r.started_at, r.last_heartbeat_at, connection_mode::text,
               coalesce(liveness_window_seconds, 30) AS liveness_window_seconds,
               (lifecycle_phase = 'Stopped') IS TRUE AS has_stopped
        FROM wh_service_instances AS r
    ) AS s
    CROSS JOIN (
        SELECT array_agg(left(a.application_name, length(session_name_of(nil_uuid())))) AS names
        FROM pg_stat_get_activity(NULL) AS a
        WHERE a.datid = (SELECT own.datid FROM pg_stat_get_activity(pg_backend_pid()) AS own)
          AND a.usesysid IS NOT NULL AND a.pid <> pg_backend_pid() AND a.application_name NOT LIKE 'whizbang-cli%'
    ) AS sessions
    CROSS JOIN (
        SELECT array_agg(l.objid::bigint) AS keys
        FROM pg_lock_status() AS l
        WHERE l.locktype = 'advisory' AND l.objsubid = 1 AND l.granted
    ) AS locks
) AS i
