-- The item of a projection that has waited longest although it can run.
SELECT w.event_work_id AS message_id, w.created_at AS since
FROM perspective_rows AS w
WHERE w.processed_at IS NULL
  AND (w.instance_id IS NULL OR w.lease_expiry < now())
  AND (w.scheduled_for IS NULL OR w.scheduled_for <= now())
  AND ($include_idle OR NOT is_idle_work(w.priority, w.created_at))
ORDER BY w.created_at, w.event_work_id
LIMIT 1
