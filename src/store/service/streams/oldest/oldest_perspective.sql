-- The item of a projection that has waited longest although it can run.
SELECT w.event_work_id AS message_id, w.created_at AS since
FROM perspective_rows AS w
WHERE w.processed_at IS NULL
  AND NOT has_own_wait(w)
  AND ($include_idle OR NOT is_idle_work(w.priority, w.created_at))
ORDER BY w.created_at, w.event_work_id
LIMIT 1
