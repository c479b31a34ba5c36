-- Macros for dead letters and their messages.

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

-- The id of the dead letter that replaced this one, or null (facts §6.32).
--
-- The service leaves such a dead letter in the same state as an operator's hold, so only its note tells them apart. It
-- stays replaced if it is given up, but is on hold again if an operator has released it and held it since.
successor_of($letter) :=
    CASE WHEN has_status($letter, 'held', 'given-up')
          AND has_disposition($letter, 'hold-indefinitely', 'mark-permanently-failed')
         THEN substring($letter.operator_notes COLLATE "default"
                        FROM '^.*dead-lettered again as ([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})(?!.*: hold: )')::uuid
    END;

is_replaced($letter) := successor_of($letter) IS NOT NULL;

-- Whether the service has requeued the message. It leaves a note if that came to nothing.
was_requeued_by_service($letter) :=
    $letter.last_recovery_at IS NOT NULL
    AND ($letter.operator_notes COLLATE "default" ~ 'recovery (did not complete|cannot re-enter)') IS NOT TRUE;

-- Whether the service has requeued the message, and its scan has held the dead letter afterwards (facts §16.2).
is_detached($letter) :=
    (has_status($letter, 'held') AND has_disposition($letter, 'none', 'retry-now')
     AND was_requeued_by_service($letter)) IS TRUE;

-- Like is_detached, if a sweep has made the dead letter due again.
was_swept_after_requeue($letter) :=
    (has_status($letter, 'pending') AND has_disposition($letter, 'none') AND was_requeued_by_service($letter)) IS TRUE;

-- Whether the message was recovered from this dead letter, or from those that replaced it. One that maintenance
-- settled is marked as recovered too, but never ran (facts §1.17).
was_recovered($letter) :=
    CASE WHEN is_replaced($letter) THEN (
        SELECT true FROM wh_dead_letters AS newer
        WHERE newer.source_table = $letter.source_table AND newer.source_id = $letter.source_id
          AND newer.recovered_at IS NULL AND NOT has_status(newer, 'recovered') AND NOT is_replaced(newer)
        LIMIT 1
    ) IS NULL
    ELSE ($letter.recovered_at IS NOT NULL OR has_status($letter, 'recovered'))
         AND ($letter.operator_notes COLLATE "default" ~ '(?n)^auto-settled by maintenance') IS NOT TRUE
    END;
