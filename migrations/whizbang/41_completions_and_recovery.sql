-- Completions, failure reports and recovery follow the library's rules (facts §17.3).

-- Every report needs a Status. Only one with bit 2 (stored) deletes the row and counts as evidence that an event was
-- handled. Without that bit, the row stays as processed, and its dead letter is held unless the event is in the store.
CREATE OR REPLACE FUNCTION process_inbox_completions(
    p_completions jsonb, p_now timestamptz, p_debug_mode boolean DEFAULT false)
RETURNS TABLE (message_id uuid, stream_id uuid, was_deleted boolean)
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
#variable_conflict use_column
DECLARE
    v_report record;
    v_state  wh_inbox_state;
BEGIN
    FOR v_report IN SELECT * FROM jsonb_to_recordset(p_completions) AS c ("MessageId" uuid, "Status" integer) LOOP
        UPDATE wh_inbox_state s
        SET status = s.status | v_report."Status", processed_at = p_now, instance_id = NULL, lease_expiry = NULL
        WHERE s.message_id = v_report."MessageId" AND s.processed_at IS NULL
        RETURNING s.* INTO v_state;
        CONTINUE WHEN NOT FOUND;

        IF v_state.status & 2 <> 0 OR EXISTS (SELECT FROM wh_event_store e WHERE e.event_id = v_state.message_id) THEN
            PERFORM _wh_settle_recovered_dead_letter(v_state.recovered_from_dead_letter_id, true, p_now);
        ELSE
            UPDATE wh_dead_letters d
            SET recovery_status = 2,
                operator_notes = concat_ws(E'\n', d.operator_notes, 'recovery did not complete')
            WHERE d.dead_letter_id = v_state.recovered_from_dead_letter_id AND d.recovery_status = 1;
        END IF;

        INSERT INTO wh_receptor_handled (event_id)
        SELECT v_state.message_id
        WHERE v_report."Status" & 2 <> 0 AND v_state.is_event AND substr(v_state.message_id::text, 15, 1) = '7'
        ON CONFLICT DO NOTHING;

        message_id := v_state.message_id;
        stream_id := v_state.stream_id;
        was_deleted := v_state.status & 2 <> 0 AND NOT p_debug_mode;
        DELETE FROM wh_inbox i WHERE i.message_id = v_state.message_id AND was_deleted;
        RETURN NEXT;
    END LOOP;
END
$$;

-- A report is ignored only if the item is unleased and has failed before. So a late one replaces the schedule of an item
-- that was parked in the meantime.
CREATE OR REPLACE FUNCTION process_perspective_event_failures(p_failures jsonb, p_now timestamptz)
RETURNS void
LANGUAGE sql
SET search_path FROM CURRENT
AS $$
    UPDATE wh_perspective_events e
    SET status = e.status | report."CompletedStatus" | 32768,
        error = report."Error",
        failure_reason = COALESCE(report."FailureReason", report."Reason", 0),
        failures = e.failures + 1,
        scheduled_for = p_now + interval '30 seconds' * LEAST(power(2, LEAST(e.failures + 1, 10)), 10),
        instance_id = NULL,
        lease_expiry = NULL
    FROM jsonb_to_recordset(p_failures) AS report (
        "MessageId" uuid, "EventWorkId" uuid, "CompletedStatus" integer, "Error" text,
        "FailureReason" integer, "Reason" integer)
    WHERE e.event_work_id = COALESCE(report."EventWorkId", report."MessageId")
      AND (e.instance_id IS NOT NULL OR e.status & 32768 = 0)
$$;

-- A newer dead letter of the same message says that an earlier recovery came to nothing. A broker's message is recovered
-- into the inbox, so an inbox dead letter replaces the broker's too.
CREATE OR REPLACE FUNCTION _wh_settle_superseded_recovery()
RETURNS trigger
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
BEGIN
    UPDATE wh_dead_letters d
    SET recovery_status = 2,
        operator_disposition = 2,
        recovered_at = NULL,
        operator_notes = concat_ws(E'\n', d.operator_notes, 'its message was dead-lettered again as ' || NEW.dead_letter_id)
    WHERE d.source_table IN (NEW.source_table, CASE NEW.source_table WHEN 'wh_inbox' THEN 'broker' END)
      AND d.source_id = NEW.source_id
      AND d.dead_letter_id <> NEW.dead_letter_id
      AND d.recovery_status IN (1, 3);
    RETURN NEW;
END
$$;

-- Outbox messages and projection items go back through the store functions. Inbox and broker messages don't, because only
-- the service knows their handlers and which of them are events.
CREATE OR REPLACE FUNCTION wh_recover_dead_letter(p_dead_letter_id uuid, p_partition_count integer)
RETURNS boolean
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
DECLARE
    v_letter wh_dead_letters;
    v_saved  jsonb;
    v_event  wh_event_store;
BEGIN
    SELECT d.* INTO v_letter
    FROM wh_dead_letters d
    WHERE d.dead_letter_id = p_dead_letter_id AND d.recovery_status = 0 AND d.recovered_at IS NULL
    FOR UPDATE;
    v_letter.stream_id := NULLIF(v_letter.stream_id, '00000000-0000-0000-0000-000000000000');
    v_saved := v_letter.envelope;

    IF v_letter.source_table = 'wh_outbox' THEN
        -- A dead letter from before era E has only its body. The stored event supplies the rest, and the hops are
        -- ignored, so a command returns without a scope and as background work.
        SELECT e.* INTO v_event
        FROM wh_event_store e
        WHERE e.event_id = v_letter.source_id AND NOT v_saved ? 'is_event';

        PERFORM FROM store_outbox_messages(
            jsonb_build_array(jsonb_build_object(
                'MessageId', v_letter.source_id, 'Destination', v_letter.destination,
                'MessageType', v_letter.message_type, 'StreamId', v_letter.stream_id,
                'EnvelopeType', COALESCE(
                    v_saved ->> 'envelope_type',
                    format('Whizbang.Core.Observability.MessageEnvelope`1[[%s]], Whizbang.Core', v_letter.message_type)),
                'Envelope', v_saved -> 'event_data', 'Metadata', v_saved -> 'metadata',
                'Scope', COALESCE(v_saved -> 'scope', v_event.scope),
                'IsEvent', COALESCE((v_saved ->> 'is_event')::boolean, v_event.event_id IS NOT NULL),
                'Flags', COALESCE((v_saved ->> 'flags')::integer, v_event.flags),
                'Priority', COALESCE((v_saved ->> 'priority')::integer, 250),
                'ScheduledFor', v_saved -> 'scheduled_for', 'CoalesceGroup', v_saved -> 'coalesce_group',
                'RecoveredFromDeadLetterId', p_dead_letter_id)),
            NULL, NULL, now(), p_partition_count);
        RETURN FOUND;
    END IF;
    IF v_letter.source_table IS DISTINCT FROM 'wh_perspective_events' THEN
        RETURN false;
    END IF;

    IF NOT EXISTS (SELECT FROM wh_event_store e WHERE e.event_id = (v_saved ->> 'event_id')::uuid) THEN
        UPDATE wh_dead_letters d
        SET recovery_status = 2,
            operator_notes = 'The event of this projection item is not in the event store'
        WHERE d.dead_letter_id = p_dead_letter_id;
        RETURN false;
    END IF;

    -- Without a stream, this raises 23502.
    PERFORM FROM store_perspective_events(
        jsonb_build_array(jsonb_build_object(
            'StreamId', v_letter.stream_id, 'EventWorkId', v_letter.source_id,
            'PerspectiveName', COALESCE(v_letter.perspective_name, v_saved ->> 'perspective_name'),
            'EventId', v_saved -> 'event_id', 'Priority', v_saved -> 'priority',
            'RecoveredFromDeadLetterId', p_dead_letter_id)),
        NULL, NULL, now(), p_partition_count);
    RETURN FOUND;
END
$$;

CREATE OR REPLACE FUNCTION mark_dead_letter_discarded(p_id uuid, p_note text)
RETURNS boolean
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
BEGIN
    UPDATE wh_dead_letters d
    SET recovery_status = 3, recovered_at = now(), operator_notes = concat_ws(E'\n', d.operator_notes, p_note)
    WHERE d.dead_letter_id = p_id AND d.recovered_at IS NULL AND d.recovery_status NOT IN (3, 4);
    RETURN FOUND;
END
$$;
