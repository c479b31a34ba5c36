-- Lists the instances, using the service's own function to decide which are alive (facts §1.7).
SELECT i.instance_id, i.host_name, i.started_at, i.last_heartbeat_at, i.liveness_window_seconds,
       wh_instance_is_live(i.instance_id) AS live
FROM (SELECT NULL::int AS liveness_window_seconds) AS absent
CROSS JOIN LATERAL (
    SELECT s.instance_id, s.host_name::text, s.started_at, s.last_heartbeat_at,
           coalesce(liveness_window_seconds, 30) AS liveness_window_seconds
    FROM wh_service_instances AS s
) AS i
ORDER BY i.last_heartbeat_at DESC, i.instance_id
