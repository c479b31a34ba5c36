-- The messages for evidence.sql: stored events, with the columns that their inbox dead letters would have.
WITH message AS (
    SELECT e.event_id AS dead_letter_id, 'wh_inbox'::text AS source_table, e.event_id AS source_id, e.stream_id,
           e.event_type::text AS message_type, NULL::text AS perspective_name, NULL::jsonb AS metadata,
           NULL::jsonb AS envelope, NULL::text AS error_text, NULL::int AS failure_reason, NULL::int AS attempts_when_dlq,
           NULL::timestamptz AS last_recovery_at, NULL::timestamptz AS dead_lettered_at, false AS is_published
    FROM event_rows AS e
    WHERE e.event_id = ANY ($ids)
)
