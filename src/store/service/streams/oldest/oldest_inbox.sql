-- The inbox message that has waited longest although it can run.
SELECT w.message_id, w.received_at AS since
FROM inbox_states AS w
WHERE w.processed_at IS NULL
  AND (w.instance_id IS NULL OR w.lease_expiry < now())
  AND (w.scheduled_for IS NULL OR w.scheduled_for <= now())
  AND ($include_idle OR NOT (w.is_event AND w.instance_id IS NULL AND is_idle_work(w.priority, w.received_at)))
ORDER BY w.received_at, w.message_id
LIMIT 1
