-- Reads all dead letters of some messages, newest first, without bodies. A dead letter id stands for its message. The
-- source tables are listed because the index starts with that column. stack_id is unqualified so that it falls back to
-- the null in "absent" on older schemas.
SELECT row.*
FROM (SELECT NULL::text AS stack_id) AS absent
CROSS JOIN LATERAL (
    SELECT dead_letter_columns(d), coalesce(d.sent_stream_id, d.stream_id) AS stream_id, d.sent_type AS message_type,
           error_start(d.error_text) AS error_text,
           CASE WHEN $with_whole_error
               THEN d.error_text END AS whole_error, d.last_recovery_at, d.retried_on_generations,
           d.operator_notes, d.operator_actor, postponement_as_json(d) AS postponement,
           CASE WHEN is_projection_item(d) THEN d.envelope ->> 'event_id' END AS event_id,
           schedule_metadata_of(d) AS schedule,
           pg_column_size(d.envelope)::bigint AS body_bytes, stack_id::text
    FROM dead_letters_as_sent AS d
    WHERE d.dead_letter_id = ANY ($ids)
       OR (d.source_id = ANY (
            $ids::uuid[] || ARRAY(SELECT named.source_id FROM wh_dead_letters AS named
                                  WHERE named.dead_letter_id = ANY ($ids))
        ) AND d.source_table = ANY (source_tables()))
) AS row
ORDER BY row.dead_lettered_at DESC, row.dead_letter_id DESC
