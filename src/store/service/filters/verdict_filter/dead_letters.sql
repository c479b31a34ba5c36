-- Lists the dead letters for whizbang to judge and group. An error with a common stack is reduced to its message (see
-- common_stacks.rs). Each OFFSET 0 keeps a value from being decompressed or computed again for every use.
SELECT d.id, d.source_table, d.message_id, d.failure_reason, d.attempts, d.message_type, d.generation, d.dead_lettered_at,
       d.stream_id, d.fingerprint, d.status = 'needs-decision' AS needs_decision, d.is_open,
       CASE WHEN may_be_occurrence(d.metadata) OR may_be_occurrence(d.saved_metadata)
            THEN jsonb_build_array(d.metadata, d.saved_metadata) END AS occurrence,
       CASE WHEN d.stack = ANY ($common_stacks::bigint[]) THEN d.stack END AS stack,
       CASE WHEN d.stack = ANY ($common_stacks) THEN error_message(d.text) ELSE d.text END AS error
FROM (
    SELECT d.*, hashtextextended(error_stack(d.text), 0) AS stack
    FROM (
        SELECT d.dead_letter_id AS id, d.source_table, d.source_id AS message_id, d.failure_reason, d.attempts_when_dlq AS attempts,
               coalesce(d.perspective_name, d.message_type) AS message_type, d.generation, d.dead_lettered_at, d.stream_id,
               d.error_fingerprint::text AS fingerprint, status_of(d) AS status,
               NOT is_finished(d) AS is_open,
               -- Occurrences of schedules only go through the outbox.
               CASE WHEN $needs_verdicts AND d.source_table = 'wh_outbox' THEN d.metadata END AS metadata,
               CASE WHEN $needs_verdicts AND d.source_table = 'wh_outbox'
                   THEN d.envelope -> 'metadata' END AS saved_metadata,
               error_start(d.error_text) COLLATE "C" || '' AS text
        FROM passing AS d
        OFFSET 0
    ) AS d
    OFFSET 0
) AS d
