-- Reads what receptors did with an event, for other_tables.rs. There is no index, so it runs only while the table is
-- small (see unsearched.sql).
SELECT 'receptor' AS source, NULL::uuid AS id, NULL::uuid AS stream_id, r.receptor_name::text AS name,
       r.started_at, r.completed_at AS ended_at, NULL::bigint AS number, NULL::int AS version,
       NULL::int AS flags, NULL::boolean AS has_body, r.status::int AS status, r.attempts AS count,
       r.error, NULL::uuid AS dead_letter_id, NULL::text[] AS words
FROM wh_receptor_processing AS r
WHERE r.event_id = $event AND is_searchable_log('wh_receptor_processing')
