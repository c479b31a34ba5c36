-- Reads an event and whether its body exists. All queries of other_tables.rs return the same columns and are sent in
-- one batch.
SELECT 'event' AS source, e.event_id AS id, e.stream_id AS stream_id, e.event_type::text AS name,
       e.created_at AS started_at, NULL::timestamptz AS ended_at, e.commit_sequence AS number,
       e.version AS version, e.flags AS flags, e.event_data IS NOT NULL AS has_body, NULL::int AS status,
       NULL::int AS count, NULL::text AS error, NULL::uuid AS dead_letter_id, NULL::text[] AS words
FROM events AS e
WHERE e.event_id = $event
