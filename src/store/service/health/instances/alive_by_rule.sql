-- Lists the instances, using the service's own function to decide which are alive (facts §1.7).
SELECT i.instance_id, i.host_name, i.started_at, i.last_heartbeat_at, i.liveness_window_seconds, i.has_stopped,
       i.is_probably_dead, wh_instance_is_live(i.instance_id) AND NOT i.has_stopped AS live
FROM instance_rows AS i
ORDER BY i.last_heartbeat_at DESC, i.instance_id
