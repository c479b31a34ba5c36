-- Reads all dead letters of some messages, newest first, without bodies. A dead letter id stands for its message. The
-- source tables are listed because the index starts with that column. stack_id is unqualified so that it falls back to
-- the null in "absent" on older schemas.
SELECT row.*
FROM (SELECT NULL::text AS stack_id) AS absent
CROSS JOIN LATERAL (
    SELECT d.dead_letter_id, d.source_table, d.source_id, coalesce(d.sent_stream_id, d.stream_id) AS stream_id, d.sent_type AS message_type,
           d.destination, d.perspective_name,
           d.failure_reason, error_start(d.error_text) AS error_text, d.attempts_when_dlq AS attempts,
           d.dead_lettered_at, d.dead_lettered_by, d.recovery_status, d.recovery_attempts, d.next_recovery_at,
           d.recovered_at, d.generation, d.operator_disposition AS disposition,
           is_detached(d) AS is_detached, successor_of(d) AS replaced_by, d.error_fingerprint::text,
           CASE WHEN $with_whole_error
               THEN d.error_text END AS whole_error, d.last_recovery_at, d.retried_on_generations,
           d.operator_notes, d.operator_actor,
           CASE WHEN d.source_table = 'wh_perspective_events' THEN d.envelope ->> 'event_id' END AS event_id,
           CASE WHEN concat(d.metadata, d.envelope -> 'metadata') ILIKE '%scheduleid%'
               THEN jsonb_build_array(d.metadata, d.envelope -> 'metadata') END AS schedule,
           pg_column_size(d.envelope)::bigint AS body_bytes, stack_id::text
    FROM dead_letters_as_sent AS d
    WHERE d.dead_letter_id = ANY ($ids)
       OR (d.source_id = ANY (
            $ids::uuid[] || ARRAY(SELECT named.source_id FROM wh_dead_letters AS named
                                  WHERE named.dead_letter_id = ANY ($ids))
        ) AND d.source_table = ANY ('{wh_outbox,wh_inbox,wh_perspective_events,broker}'))
) AS row
ORDER BY row.dead_lettered_at DESC, row.dead_letter_id DESC
