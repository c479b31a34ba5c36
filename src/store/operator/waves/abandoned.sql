-- Follows left.sql, and lists the replays whose waves no process sends, latest first. A process takes their lock only after a
-- few seconds, and a standby doesn't show it. The outbox is read only if a replay has run lately.
SELECT o.operation_id, w.count
FROM (SELECT w.operation_id, sum(w.count)::bigint AS count FROM waves_left AS w GROUP BY w.operation_id) AS w
JOIN readable_operations AS o ON o.operation_id = w.operation_id
WHERE NOT pg_is_in_recovery()
  AND EXISTS (SELECT FROM readable_operations AS recent WHERE recent.started_at > now() - interval '7 days' AND recent.action = 'replay')
  AND coalesce(o.settled_at, o.started_at) < now() - $grace_seconds * interval '1 second'
  AND NOT has_running_chunk(o) AND NOT is_named_lock_held('waves ' || o.operation_id)
ORDER BY o.started_at DESC
