-- Lists the instances of a service that has no liveness function (facts §1.7). An instance is alive if it has a
-- heartbeat within its own window, a session on this database named after it, or its session-level advisory lock. Every
-- role can see session names. We call the functions behind pg_stat_activity and pg_locks, because the views join extra
-- catalogs that a new backend would have to load.
SELECT i.instance_id, i.host_name, i.started_at, i.last_heartbeat_at, i.liveness_window_seconds,
       i.last_heartbeat_at > now() - make_interval(secs => i.liveness_window_seconds)
       OR EXISTS (
           SELECT FROM pg_stat_get_activity(NULL) AS a
           WHERE a.application_name = session_name_of(i.instance_id)
             AND a.datid = (SELECT own.datid FROM pg_stat_get_activity(pg_backend_pid()) AS own)
       )
       OR EXISTS (
           SELECT FROM pg_lock_status() AS l
           WHERE l.locktype = 'advisory' AND l.objsubid = 1 AND l.granted
             AND l.objid::bigint = lock_key_of('wh_instance_alive:' || i.instance_id)
       ) AS live
FROM (SELECT NULL::int AS liveness_window_seconds) AS absent
CROSS JOIN LATERAL (
    SELECT s.instance_id, s.host_name::text, s.started_at, s.last_heartbeat_at,
           coalesce(liveness_window_seconds, 30) AS liveness_window_seconds
    FROM wh_service_instances AS s
) AS i
ORDER BY i.last_heartbeat_at DESC, i.instance_id
