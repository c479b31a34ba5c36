-- Reads all dead letters of the requested messages. With an index they are looked up one by one, because a join would
-- scan the table for a few thousand ids. Without one, the scan is unavoidable. Error texts are large and rarely needed,
-- so replay_facts::ERROR_TEXTS reads them separately.
SELECT d.dead_letter_id, d.source_table, d.source_id, coalesce(d.sent_stream_id, d.stream_id) AS stream_id, d.sent_type AS message_type,
       d.destination, d.perspective_name,
       d.failure_reason, NULL::text AS error_text, d.attempts_when_dlq AS attempts,
       d.dead_lettered_at, d.dead_lettered_by, d.recovery_status, d.recovery_attempts, d.next_recovery_at,
       d.recovered_at, d.generation, d.operator_disposition AS disposition,
       is_detached(d) AS is_detached, successor_of(d) AS replaced_by, d.error_fingerprint::text
FROM (
    SELECT d.*
    FROM asked
    CROSS JOIN LATERAL (
        SELECT * FROM dead_letters_as_sent AS d WHERE d.source_table = asked.source_table AND d.source_id = asked.source_id OFFSET 0
    ) AS d
    WHERE $has_source_index
    UNION ALL
    SELECT d.*
    FROM asked
    JOIN dead_letters_as_sent AS d ON d.source_table = asked.source_table AND d.source_id = asked.source_id
    WHERE NOT $has_source_index
) AS d
