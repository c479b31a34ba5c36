-- The functions write and lock what the library's functions do (facts §15 and §16).
--
-- These corrections hold for every era, so the tests also apply this file to the older ones. That is why it edits the
-- installed functions, which differ between eras, and doesn't define them again.

-- Replaces a fragment of a function. Does nothing if the era lacks the function, or if it was corrected before.
CREATE FUNCTION _wh_correct(p_function name, p_old text, p_new text)
RETURNS void
LANGUAGE plpgsql
AS $$
DECLARE
    v_definition text;
BEGIN
    SELECT pg_get_functiondef(p.oid) INTO v_definition
    FROM pg_proc p
    WHERE p.proname = p_function AND p.pronamespace = quote_ident(current_schema())::regnamespace;

    IF NOT FOUND OR strpos(v_definition, p_new) > 0 THEN
        RETURN;
    END IF;
    IF strpos(v_definition, p_old) = 0 THEN
        RAISE EXCEPTION 'the function % was changed after whizbang installed it', p_function;
    END IF;

    EXECUTE replace(v_definition, p_old, p_new);
END
$$;

DO $$
BEGIN
    -- A dead letter has the metadata of its row a second time, in its own column.
    PERFORM _wh_correct('move_to_dead_letters',
        'envelope, failure_reason',
        'envelope, metadata, failure_reason');
    PERFORM _wh_correct('move_to_dead_letters',
        'v_envelope, p_failure_reason',
        $new$v_envelope, COALESCE(v_envelope -> 'metadata', '{}'), p_failure_reason$new$);

    -- An import keeps what the broker said about the message.
    PERFORM _wh_correct('wh_import_dead_letter',
        $old$NULLIF(concat_ws(': ', p_broker_reason, p_broker_description), '')$old$,
        $new$'BrokerDeadLetter: '
        || concat_ws(' — ', COALESCE(p_broker_reason, 'rejected'), p_broker_description)$new$);
    PERFORM _wh_correct('wh_import_dead_letter',
        $old$jsonb_build_object('enqueued_at', p_enqueued_at)$old$,
        $new$jsonb_strip_nulls(jsonb_build_object(
            'broker_reason', p_broker_reason, 'broker_description', p_broker_description,
            'broker_enqueued_at', p_enqueued_at, 'broker_delivery_count', p_delivery_count,
            'imported_at', now()))$new$);

    -- The note on a replaced dead letter is added to the earlier ones.
    PERFORM _wh_correct('_wh_settle_superseded_recovery',
        $old$'Superseded by dead letter ' || NEW.dead_letter_id$old$,
        $new$concat_ws(E'\n', d.operator_notes, 'its message was dead-lettered again as ' || NEW.dead_letter_id)$new$);

    -- Maintenance names itself in the error, and uses the default generation.
    PERFORM _wh_correct('wh_perform_maintenance',
        'SELECT v.application_version',
        $new$SELECT 'whizbang/' || v.library_version$new$);
    PERFORM _wh_correct('wh_perform_maintenance',
        'v.application_version IS NOT NULL',
        'v.library_version IS NOT NULL');
    PERFORM _wh_correct('wh_perform_maintenance',
        'MaxAttemptsExceeded: attempts',
        'MaintenanceWorker dead-lettered an inbox row: attempts');

    -- A recovery counts toward the message's retries from the moment it begins.
    IF to_regproc('wh_recover_dead_letter') IS NOT NULL THEN
        PERFORM _wh_correct('move_to_dead_letters',
            'sum(d.recovery_attempts - (d.recovery_status = 1)::integer)',
            'sum(d.recovery_attempts)');
    END IF;

    -- Storing a message locks one waiting row of its stream until the caller commits.
    PERFORM _wh_correct('store_outbox_messages',
        'INSERT INTO wh_outbox (',
        $new$PERFORM FROM wh_outbox o
        WHERE o.stream_id = m."StreamId" AND o.processed_at IS NULL AND o.published_at IS NULL
          AND o.coalesce_group IS NULL AND (o.scheduled_for IS NULL OR o.scheduled_for <= p_now)
        ORDER BY o.created_at LIMIT 1 FOR SHARE SKIP LOCKED;
        PERFORM FROM wh_perspective_events e
        WHERE e.stream_id = m."StreamId" AND e.processed_at IS NULL
        ORDER BY e.event_id LIMIT 1 FOR SHARE SKIP LOCKED;

        INSERT INTO wh_outbox ($new$);
    PERFORM _wh_correct('store_perspective_events',
        'INSERT INTO wh_perspective_events (',
        $new$PERFORM FROM wh_perspective_events e
        WHERE e.stream_id = m."StreamId" AND e.processed_at IS NULL
        ORDER BY e.event_id LIMIT 1 FOR SHARE SKIP LOCKED;

        INSERT INTO wh_perspective_events ($new$);

    -- The event store has type names without their versions.
    IF to_regproc('_wh_append_event') IS NULL THEN
        PERFORM _wh_correct('store_outbox_messages',
            'm."MessageType", m."Scope", COALESCE(max(',
            'normalize_event_type(m."MessageType"), m."Scope", COALESCE(max(');
    ELSE
        PERFORM _wh_correct('_wh_append_event',
            'v_stream_type, p_event_type,',
            'v_stream_type, normalize_event_type(p_event_type),');
        PERFORM _wh_correct('store_inbox_messages',
            $old$'sg', m."MessageType")$old$,
            $new$'sg', normalize_event_type(m."MessageType"))$new$);
    END IF;
END
$$;

DROP FUNCTION _wh_correct;

-- An older era keeps its own marker.
INSERT INTO wh_schema_versions (library_version, notes)
SELECT 'stand-alone-e-plus-3', 'December 2026 schema with corrected functions, written by the operator CLI'
WHERE to_regclass('wh_offload_claims') IS NOT NULL;
