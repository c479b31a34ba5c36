-- Macros for dead letters and their messages.

-- The values of `source_table`. A lookup by message lists them, because its index begins with that column.
source_tables() := '{wh_outbox,wh_inbox,wh_perspective_events,broker}'::text[];

-- The columns of a `DeadLetter`, except for its stream, type and error, which not every statement reads in full.
dead_letter_columns($letter) :=
    $letter.dead_letter_id, $letter.source_table, $letter.source_id, $letter.destination, $letter.perspective_name,
    $letter.failure_reason, $letter.attempts_when_dlq AS attempts, $letter.error_fingerprint::text, $letter.generation,
    $letter.dead_lettered_at, $letter.dead_lettered_by, $letter.recovery_status, $letter.recovery_attempts,
    $letter.next_recovery_at, $letter.last_recovery_at, $letter.recovered_at, $letter.operator_disposition AS disposition,
    status_of($letter) AS status, next_recovery_of($letter) AS next_recovery, is_detached($letter) AS is_detached,
    successor_of($letter) AS replaced_by, overdue_since($letter) AS overdue_since;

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
        (SELECT e.scope FROM wh_event_store AS e WHERE e.event_id = projected_event_of($letter))
    );

-- The dead letter of a projection item has the payload of its event.
dead_letter_payload($letter) :=
    coalesce(
        payload_of($letter.envelope -> 'event_data'),
        CASE WHEN is_projection_item($letter) THEN (SELECT e.event_data FROM events AS e WHERE e.event_id = projected_event_of($letter)) END
    );

-- Whether the message was received, so that it returns to the inbox.
is_received($letter) := $letter.source_table IN ('wh_inbox', 'broker');

-- Whether it is an import from a broker, whose column describes the delivery, and which has no metadata of the message.
lacks_metadata($letter) :=
    CASE WHEN $letter.source_table = 'broker' THEN coalesce($letter.envelope -> 'metadata', '{}') = '{}' ELSE false END;

-- Whether its error shows that an instance has begun to run its receptors (facts §18.10). This is
-- `RECEPTOR_FAILURE` as two plain searches, because the regular expression would double the time of counting dead letters.
has_begun_receptors($letter) :=
    CASE WHEN $letter.source_table = 'wh_inbox' THEN
        starts_with($letter.error_text COLLATE "C", 'Lifecycle stage')
        OR strpos(left($letter.error_text, 300) COLLATE "C", 'last error: Lifecycle stage') > 0
    END IS TRUE;

-- The stream that the message was sent with. An import from a broker may have it only in its envelope.
sent_stream_of($letter) :=
    CASE WHEN $letter.stream_id IS NULL AND is_received($letter)
         THEN (SELECT as_sent.sent_stream_id FROM dead_letters_as_sent AS as_sent
               WHERE as_sent.dead_letter_id = $letter.dead_letter_id)
         ELSE $letter.stream_id
    END;

-- Whether the message has a row in the table that it returns to. EXISTS might scan the whole table.
is_in_work_table($letter) :=
    CASE
        WHEN $letter.source_table = 'wh_outbox'
            THEN (SELECT w.message_id FROM outbox_rows AS w WHERE w.message_id = $letter.source_id)
        WHEN is_received($letter)
            THEN coalesce((SELECT w.message_id FROM inbox_rows AS w WHERE w.message_id = $letter.source_id),
                          lock_waiter_of($letter.source_id))
        ELSE (SELECT w.event_work_id FROM perspective_rows AS w WHERE w.event_work_id = $letter.source_id)
    END IS NOT NULL;

-- Like is_in_work_table, if that row is unprocessed.
waits_in_work_table($letter) :=
    CASE
        WHEN is_projection_item($letter)
            THEN (SELECT w.processed_at IS NULL FROM perspective_rows AS w WHERE w.event_work_id = $letter.source_id)
        WHEN is_received($letter)
            THEN (SELECT w.processed_at IS NULL FROM inbox_states AS w WHERE w.message_id = $letter.source_id)
                 OR lock_waiter_of($letter.source_id) IS NOT NULL
        ELSE (SELECT w.processed_at IS NULL FROM outbox_rows AS w WHERE w.message_id = $letter.source_id)
    END IS TRUE;

-- Whether the inbox still has the row of an event that its stream refused (facts §4).
has_refused_row($letter) :=
    is_received($letter) AND (
        SELECT true FROM inbox_states AS w
        WHERE w.message_id = $letter.source_id AND w.processed_at IS NOT NULL AND w.is_unstored
    ) IS NOT NULL;

-- Whether the event store refused the message, which only happens to events (facts §1.17).
was_refused_by_stream($letter) :=
    has_reason($letter, 'mixed-stream-refused', 'stream-sealed', 'stream-archived', 'awaiting-restore');

-- Whether its generation names a build, like `is_build`.
is_from_build($letter) := $letter.generation NOT IN ('whizbang/event-store-copy', 'whizbang/derived-id-collision', 'unknown');

is_projection_item($letter) := $letter.source_table = 'wh_perspective_events';

-- The event of a projection item, or null.
projected_event_of($letter) :=
    CASE WHEN is_projection_item($letter) THEN try_uuid($letter.envelope ->> 'event_id') END;

-- The id under which the event store would have the message.
event_of($letter) :=
    CASE WHEN is_projection_item($letter) THEN try_uuid($letter.envelope ->> 'event_id') ELSE $letter.source_id END;

projection_of($letter) := coalesce($letter.perspective_name, $letter.envelope ->> 'perspective_name');

-- Both places for the message's metadata, if Rust has to look in them for a schedule.
schedule_metadata_of($letter) :=
    CASE WHEN may_be_occurrence($letter.metadata) OR may_be_occurrence($letter.envelope -> 'metadata')
         THEN jsonb_build_array($letter.metadata, $letter.envelope -> 'metadata') END;

-- One dead letter. The OFFSET makes the planner look it up by its key, even if there are thousands of ids.
dead_letter_by_id($id) := SELECT * FROM wh_dead_letters AS letter WHERE letter.dead_letter_id = $id OFFSET 0;

-- The defaults of the required columns that exports from older releases lack.
later_column_defaults() := '{"failure_count": 1, "held_by_operator": false}'::jsonb;

-- The dead letter in a line of an export.
exported_letter($line) :=
    SELECT * FROM json_populate_record(jsonb_populate_record(NULL::wh_dead_letters, later_column_defaults()), $line::json);

-- Like dead_letter_by_id, with the columns of `dead_letters_as_sent`.
sent_letter_by_id($id) := SELECT * FROM dead_letters_as_sent AS letter WHERE letter.dead_letter_id = $id OFFSET 0;

-- Whether its envelope has the other columns of the row too, as it has since Whizbang 0.2624. They are worthless if
-- the row came from an earlier recovery by the service, which made them up (facts §1.9).
has_saved_row($letter) :=
    (jsonb_typeof($letter.envelope -> 'is_event') = 'boolean') IS TRUE
    AND is_made_up_envelope($letter.envelope ->> 'envelope_type') IS NOT TRUE;

-- A row for each dead letter from which an outbox message has yet to run. The index on streams finds them.
open_letters_of($message_id, $stream_id) :=
    SELECT FROM wh_dead_letters AS dead
    WHERE dead.stream_id = $stream_id AND dead.source_table = 'wh_outbox' AND dead.source_id = $message_id
      AND stands_for_message(dead) AND NOT is_detached(dead);

-- What places it among the other dead letters of its stream. Those of one `kind` agree in whether they have an order,
-- and in who requeues them.
letter_order_columns($letter) :=
    $letter.dead_letter_id, $letter.source_id, $letter.perspective_name, $letter.dead_lettered_at,
    is_open($letter) AND NOT is_replaced($letter) AND NOT is_detached($letter) AS is_unclosed,
    letter_emission_columns($letter),
    ARRAY[hashtext($letter.message_type COLLATE "C"), $letter.failure_reason, $letter.recovery_status,
          $letter.recovery_attempts] AS kind;

-- Its `retried_on_generations`, with its own generation and those in the table $generations added. They go first,
-- because the last element shows which generation has swept it.
retried_on_also($letter, $generations) :=
    ARRAY(
        SELECT wanted.generation
        FROM (SELECT generation FROM $generations UNION SELECT $letter.generation) AS wanted
        WHERE array_position($letter.retried_on_generations, wanted.generation) IS NULL
        ORDER BY wanted.generation
    ) || $letter.retried_on_generations;
