-- Finds the schedule runs of an occurrence. There is no index, so it runs only while the table is small.
SELECT r.run_id, r.schedule_id, r.fired_at, r.status::int, error_start(r.error_message) AS error
FROM wh_schedule_runs AS r
WHERE r.occurrence_id = $message AND is_searchable_log('wh_schedule_runs')
