-- The inbox message that has waited longest although it can run.
SELECT w.message_id, w.received_at AS since
FROM inbox_states AS w
WHERE w.processed_at IS NULL
  AND is_due(w)
  AND ($include_idle OR NOT is_idle_event(w))
ORDER BY w.received_at, w.message_id
LIMIT 1
