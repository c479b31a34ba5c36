-- Reads what receptors did with an event. There is no index, so it runs only while the table is small.
SELECT r.receptor_name::text, r.status::int, r.attempts, r.error, r.started_at, r.completed_at
FROM wh_receptor_processing AS r
WHERE r.event_id = $event AND is_searchable_log('wh_receptor_processing')
