-- needs: wh_service_instances
-- The instances, and which of them are alive where the service has no function that tells (facts §1.7): a heartbeat within the
-- instance's own window, a session on this database named after the instance, or the session-level advisory lock that says so.
-- Every role sees the names of sessions. They and the locks come from the functions under pg_stat_activity and pg_locks: the
-- views join what is not asked for, and a new backend has to load all that they name.
SELECT i.instance_id, i.host_name, i.started_at, i.last_heartbeat_at, i.liveness_window_seconds,
       i.last_heartbeat_at > now() - make_interval(secs => i.liveness_window_seconds)
       OR EXISTS (
           SELECT FROM pg_stat_get_activity(NULL) AS a
           WHERE a.application_name = left('whizbang-' || i.instance_id, 63)
             AND a.datid = (SELECT own.datid FROM pg_stat_get_activity(pg_backend_pid()) AS own)
       )
       OR EXISTS (
           SELECT FROM pg_lock_status() AS l
           WHERE l.locktype = 'advisory' AND l.objsubid = 1 AND l.granted
             AND l.objid::bigint = hashtext('wh_instance_alive:' || i.instance_id)::bigint & 4294967295
       ) AS live
FROM (SELECT NULL::int AS liveness_window_seconds) AS absent
CROSS JOIN LATERAL (
    SELECT s.instance_id, s.host_name::text, s.started_at, s.last_heartbeat_at,
           coalesce(liveness_window_seconds, 30) AS liveness_window_seconds
    FROM wh_service_instances AS s
) AS i
ORDER BY i.last_heartbeat_at DESC, i.instance_id
