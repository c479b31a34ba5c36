-- Macros for dead letters and their messages.

-- The values of `source_table`. A lookup by message lists them, because its index begins with that column.
source_tables() := '{wh_outbox,wh_inbox,wh_perspective_events,broker}'::text[];

-- The columns of a `DeadLetter`, except for its stream, type and error, which not every statement reads in full.
dead_letter_columns($letter) :=
    $letter.dead_letter_id, $letter.source_table, $letter.source_id, $letter.destination, $letter.perspective_name,
    $letter.failure_reason, $letter.attempts_when_dlq AS attempts, $letter.error_fingerprint::text, $letter.generation,
    $letter.dead_lettered_at, $letter.dead_lettered_by, $letter.recovery_status, $letter.recovery_attempts,
    $letter.next_recovery_at, $letter.recovered_at, $letter.operator_disposition AS disposition,
    state_of($letter) AS state, next_recovery_of($letter) AS next_recovery, is_detached($letter) AS is_detached,
    successor_of($letter) AS replaced_by;

-- The type that the message was sent with.
sent_type_of($letter) :=
    CASE WHEN is_wrapper_type($letter.message_type)
         THEN (SELECT as_sent.sent_type FROM dead_letters_as_sent AS as_sent
               WHERE as_sent.dead_letter_id = $letter.dead_letter_id)
         ELSE $letter.message_type
    END COLLATE "default";

-- The saved scope, or else that of the message's hops, or else that of a projection's event (facts §3.6).
dead_letter_scope($letter) :=
    coalesce(
        nullif($letter.envelope -> 'scope', 'null'),
        scope_in_hops($letter.envelope #> '{event_data,h}'),
        (SELECT e.scope FROM wh_event_store AS e
         WHERE $letter.source_table = 'wh_perspective_events' AND e.event_id = try_uuid($letter.envelope ->> 'event_id'))
    );

-- Whether the message was received, so that it returns to the inbox.
is_received($letter) := $letter.source_table IN ('wh_inbox', 'broker');

-- The name in `work` of the table that the message returns to.
work_name_of($letter) :=
    CASE $letter.source_table WHEN 'wh_outbox' THEN 'outbox' WHEN 'wh_perspective_events' THEN 'perspective' ELSE 'inbox' END;

-- The stream that the message was sent with. An import from a broker may have it only in its envelope.
sent_stream_of($letter) :=
    CASE WHEN $letter.stream_id IS NULL AND is_received($letter)
         THEN (SELECT as_sent.sent_stream_id FROM dead_letters_as_sent AS as_sent
               WHERE as_sent.dead_letter_id = $letter.dead_letter_id)
         ELSE $letter.stream_id
    END;
