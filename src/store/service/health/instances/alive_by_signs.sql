-- Lists the instances of a service that has no liveness function (facts §1.7).
SELECT i.instance_id, i.host_name, i.started_at, i.last_heartbeat_at, i.liveness_window_seconds, i.has_stopped,
       i.is_probably_dead, shows_life(i) AND NOT i.has_stopped AS live
FROM instance_rows AS i
ORDER BY i.last_heartbeat_at DESC, i.instance_id
