-- Whether the service saw the message arrive, and how often if the schema counts that. See other_tables.rs.
SELECT 'deduplication' AS source, NULL::uuid AS id, NULL::uuid AS stream_id, NULL::text AS name,
       row.first_seen_at AS started_at, NULL::timestamptz AS ended_at, NULL::bigint AS number,
       NULL::int AS version, NULL::int AS flags, NULL::boolean AS has_body, NULL::int AS status,
       row.observation_count AS count, NULL::text AS error, NULL::uuid AS dead_letter_id, NULL::text[] AS words
FROM deduplication_rows AS row
WHERE row.message_id = $message
