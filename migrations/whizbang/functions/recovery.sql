-- The service's own recovery: what is due, who decides, and the way back (facts §3.1, §6 and §17.3). A dead letter stays
-- in state 1 until its message is done.

CREATE FUNCTION fetch_dead_letters_due(p_now timestamptz, p_max integer)
RETURNS TABLE (
    dead_letter_id uuid, source_table text, source_id uuid, stream_id uuid,
    message_type text, failure_reason integer, attempts_when_dlq integer,
    dead_lettered_at timestamptz, recovery_status integer, recovery_attempts integer,
    generation text, error_fingerprint varchar)
LANGUAGE sql STABLE
SET search_path FROM CURRENT
AS $$
    SELECT d.dead_letter_id, d.source_table, d.source_id, d.stream_id,
           d.message_type, d.failure_reason, d.attempts_when_dlq,
           d.dead_lettered_at, d.recovery_status, d.recovery_attempts, d.generation,
           d.error_fingerprint
    FROM wh_dead_letters d
    WHERE d.recovered_at IS NULL
      AND d.recovery_status NOT IN (2, 4)
      AND d.operator_disposition NOT IN (2, 3)
      AND (d.next_recovery_at IS NULL OR d.next_recovery_at <= p_now)
    ORDER BY d.dead_lettered_at
    LIMIT p_max
$$;

CREATE FUNCTION mark_dead_letter_holding(p_dead_letter_id uuid)
RETURNS void
LANGUAGE sql
SET search_path FROM CURRENT
AS $$
    UPDATE wh_dead_letters d
    SET recovery_status = 2, next_recovery_at = NULL
    WHERE d.dead_letter_id = p_dead_letter_id AND d.recovered_at IS NULL
$$;

CREATE FUNCTION mark_dead_letter_permanently_failed(p_dead_letter_id uuid)
RETURNS void
LANGUAGE sql
SET search_path FROM CURRENT
AS $$
    UPDATE wh_dead_letters d
    SET recovery_status = 4, next_recovery_at = NULL
    WHERE d.dead_letter_id = p_dead_letter_id AND d.recovered_at IS NULL
$$;

CREATE FUNCTION mark_dead_letter_discarded(p_id uuid, p_note text)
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

-- From any unrecovered status, given up (4) included. recovery_attempts stay as they are.
CREATE FUNCTION schedule_next_dead_letter_attempt(p_dead_letter_id uuid, p_next_at timestamptz)
RETURNS void
LANGUAGE sql
SET search_path FROM CURRENT
AS $$
    UPDATE wh_dead_letters d
    SET recovery_status = 0, next_recovery_at = p_next_at
    WHERE d.dead_letter_id = p_dead_letter_id AND d.recovered_at IS NULL
$$;

-- Runs at every worker start. Held rows stay held, and the others come due within p_stagger_minutes, not all at once.
CREATE FUNCTION reset_dead_letters_for_generation(
    p_current_generation text, p_stagger_minutes integer DEFAULT 0)
RETURNS integer
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
DECLARE
    v_released integer;
BEGIN
    UPDATE wh_dead_letters d
    SET recovery_status = 0,
        next_recovery_at = now() + random() * make_interval(mins => p_stagger_minutes),
        retried_on_generations = d.retried_on_generations || p_current_generation
    WHERE d.recovered_at IS NULL
      AND d.recovery_status NOT IN (2, 4)
      AND d.operator_disposition <> 2
      AND NOT p_current_generation = ANY (d.retried_on_generations);
    GET DIAGNOSTICS v_released = ROW_COUNT;
    RETURN v_released;
END
$$;

-- Releases what campaigns hold for one error: it comes due within p_stagger_seconds, with its tries counted anew. What an
-- operator decided about is not a part of it.
CREATE FUNCTION release_held_dead_letter_cohort(p_fingerprint varchar, p_stagger_seconds integer)
RETURNS integer
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
DECLARE
    v_released integer;
BEGIN
    UPDATE wh_dead_letters d
    SET recovery_status = 0,
        recovery_attempts = 0,
        next_recovery_at = now() + random() * make_interval(secs => p_stagger_seconds)
    WHERE d.error_fingerprint = p_fingerprint
      AND d.recovered_at IS NULL
      AND d.recovery_status = 2
      AND d.operator_disposition NOT IN (2, 3);
    GET DIAGNOSTICS v_released = ROW_COUNT;
    RETURN v_released;
END
$$;

-- Outbox messages and projection items go back through the store functions. Inbox and broker messages don't, because only
-- the service knows their handlers and which of them are events.
CREATE FUNCTION wh_recover_dead_letter(p_dead_letter_id uuid, p_partition_count integer)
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
        -- A dead letter from before 0.2624 has only its body. The stored event supplies the rest, and the hops are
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

-- The older name of wh_recover_dead_letter.
CREATE FUNCTION recover_dead_letter(p_dead_letter_id uuid)
RETURNS boolean
LANGUAGE sql
SET search_path FROM CURRENT
AS $$
    SELECT wh_recover_dead_letter(p_dead_letter_id, 10000)
$$;
