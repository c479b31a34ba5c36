-- Finds the schedule runs of an occurrence, for other_tables.rs. There is no index, so it runs only while the table is
-- small (see unsearched.sql).
SELECT 'run' AS source, r.schedule_id AS id, NULL::uuid AS stream_id, NULL::text AS name,
       r.fired_at AS started_at, NULL::timestamptz AS ended_at, r.run_id AS number, NULL::int AS version,
       NULL::int AS flags, NULL::boolean AS has_body, r.status::int AS status, NULL::int AS count,
       error_start(r.error_message) AS error, NULL::uuid AS dead_letter_id, NULL::text[] AS words
FROM wh_schedule_runs AS r
WHERE r.occurrence_id = $message AND is_searchable_log('wh_schedule_runs')
