-- How a worker reports that messages are done (facts §3.4 and §17.3). The row goes, or stays with its time in debug mode,
-- and the dead letter that it came back from is settled.

-- Only a letter that still recovers (1) is settled: whoever set another state broke the link.
CREATE FUNCTION _wh_settle_recovered_dead_letter(
    p_dead_letter_id uuid, p_processed boolean, p_now timestamptz)
RETURNS void
LANGUAGE sql
SET search_path FROM CURRENT
AS $$
    UPDATE wh_dead_letters d
    SET recovery_status = 3,
        recovered_at = p_now,
        retried_on_generations = d.retried_on_generations || d.generation
    WHERE d.dead_letter_id = p_dead_letter_id AND d.recovery_status = 1 AND p_processed
$$;

-- p_epochs is accepted and ignored.
CREATE FUNCTION complete_outbox_published(
    p_ids uuid[], p_debug_mode boolean DEFAULT false, p_epochs bigint[] DEFAULT NULL)
RETURNS integer
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
DECLARE
    v_done integer;
BEGIN
    PERFORM _wh_settle_recovered_dead_letter(o.recovered_from_dead_letter_id, true, now())
    FROM wh_outbox o
    WHERE o.message_id = ANY (p_ids) AND o.processed_at IS NULL;

    IF p_debug_mode THEN
        UPDATE wh_outbox o
        SET status = o.status | 4, published_at = now(), processed_at = now(),
            instance_id = NULL, lease_expiry = NULL
        WHERE o.message_id = ANY (p_ids) AND o.processed_at IS NULL;
    ELSE
        DELETE FROM wh_outbox o WHERE o.message_id = ANY (p_ids);
    END IF;
    GET DIAGNOSTICS v_done = ROW_COUNT;
    RETURN v_done;
END
$$;

-- Every report needs a Status. Only one with bit 2 (stored) deletes the row and counts as evidence that an event was
-- handled. Without that bit, the row stays as processed, and its dead letter is held unless the event is in the store.
CREATE FUNCTION process_inbox_completions(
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

-- Records each item, and deletes the records that are older than an hour.
CREATE FUNCTION process_perspective_event_completions(
    p_completions jsonb, p_now timestamptz, p_debug_mode boolean DEFAULT false)
RETURNS TABLE (event_work_id uuid, stream_id uuid, perspective_name varchar, was_deleted boolean)
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
#variable_conflict use_column
DECLARE
    v_ids uuid[] := ARRAY(SELECT (c.value ->> 'EventWorkId')::uuid FROM jsonb_array_elements(p_completions) c);
BEGIN
    RETURN QUERY
    SELECT e.event_work_id, e.stream_id, e.perspective_name, NOT p_debug_mode
    FROM wh_perspective_events e
    WHERE e.event_work_id = ANY (v_ids) AND e.processed_at IS NULL;

    PERFORM _wh_settle_recovered_dead_letter(e.recovered_from_dead_letter_id, true, p_now)
    FROM wh_perspective_events e
    WHERE e.event_work_id = ANY (v_ids) AND e.processed_at IS NULL;

    DELETE FROM wh_perspective_applied a
    WHERE a.ctid = ANY (ARRAY(
        SELECT expired.ctid FROM wh_perspective_applied expired
        WHERE expired.applied_at < p_now - interval '1 hour'
        FOR UPDATE SKIP LOCKED));

    INSERT INTO wh_perspective_applied (event_id, perspective_name, stream_id, applied_at)
    SELECT e.event_id, e.perspective_name, e.stream_id, p_now
    FROM wh_perspective_events e
    WHERE e.event_work_id = ANY (v_ids) AND e.processed_at IS NULL
    ON CONFLICT DO NOTHING;

    IF p_debug_mode THEN
        UPDATE wh_perspective_events e
        SET processed_at = p_now, instance_id = NULL, lease_expiry = NULL
        WHERE e.event_work_id = ANY (v_ids) AND e.processed_at IS NULL;
    ELSE
        DELETE FROM wh_perspective_events e WHERE e.event_work_id = ANY (v_ids);
    END IF;
END
$$;

-- Always returns one row. covers_from is NULL if nothing is covered.
CREATE FUNCTION wh_receptor_handled_lookup(p_event_ids uuid[])
RETURNS TABLE (covers_from timestamptz, handled_ids uuid[])
LANGUAGE sql STABLE
SET search_path FROM CURRENT
AS $$
    SELECT (SELECT c.covers_from FROM wh_receptor_handled_coverage c),
           ARRAY(SELECT h.event_id FROM wh_receptor_handled h WHERE h.event_id = ANY (p_event_ids))
$$;
