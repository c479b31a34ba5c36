-- Projections follow the versions of events, not their ids (facts sections 1.4, 1.5 and 1.16).

CREATE INDEX idx_perspective_event_collective_queue ON wh_perspective_events (stream_id, stream_version)
    WHERE perspective_name = '__collective__' AND processed_at IS NULL AND stream_version IS NOT NULL;

ALTER TABLE wh_perspective_cursors ADD COLUMN replayed_through_commit_sequence bigint;

-- The version stays NULL if the event is missing.
CREATE FUNCTION _wh_perspective_events_fill_stream_version()
RETURNS trigger
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
BEGIN
    SELECT e.version INTO NEW.stream_version FROM wh_event_store e WHERE e.event_id = NEW.event_id;
    RETURN NEW;
END
$$;

CREATE TRIGGER wh_perspective_events_fill_stream_version_trg
    BEFORE INSERT ON wh_perspective_events
    FOR EACH ROW WHEN (NEW.perspective_name = '__collective__' AND NEW.stream_version IS NULL)
    EXECUTE FUNCTION _wh_perspective_events_fill_stream_version();

CREATE FUNCTION _wh_unflagged_cursor_names_no_trigger()
RETURNS trigger
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
BEGIN
    NEW.rewind_trigger_event_id := NULL;
    NEW.rewind_flagged_at := NULL;
    NEW.rewind_first_flagged_at := NULL;
    RETURN NEW;
END
$$;

CREATE TRIGGER trg_wh_unflagged_cursor_names_no_trigger
    BEFORE INSERT OR UPDATE ON wh_perspective_cursors
    FOR EACH ROW WHEN (NEW.status & 32 = 0)
    EXECUTE FUNCTION _wh_unflagged_cursor_names_no_trigger();

-- An item whose event has a smaller version than the cursor's event asks for a rewind, from the earliest such event.
-- Nothing is late if the cursor's event is not in the event store.
CREATE OR REPLACE FUNCTION store_perspective_events(
    p_events jsonb, p_instance_id uuid, p_lease_expiry timestamptz, p_now timestamptz,
    p_partition_count integer DEFAULT 10000)
RETURNS TABLE (event_work_id uuid, stream_id uuid, perspective_name varchar,
               was_newly_created boolean)
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
#variable_conflict use_column
DECLARE
    m       record;
    v_quiet uuid[] := '{}';
BEGIN
    FOR m IN
        SELECT * FROM jsonb_to_recordset(p_events) AS given (
            "StreamId" uuid, "PerspectiveName" text, "EventId" uuid, "EventWorkId" uuid,
            "Priority" integer, "RecoveredFromDeadLetterId" uuid)
        WHERE given."RecoveredFromDeadLetterId" IS NULL OR EXISTS (
            SELECT FROM wh_dead_letters d
            WHERE d.dead_letter_id = given."RecoveredFromDeadLetterId"
              AND d.recovery_status = 0 AND d.recovered_at IS NULL
            FOR UPDATE)
    LOOP
        IF NOT EXISTS (SELECT FROM wh_perspective_events e
                       WHERE e.stream_id = m."StreamId" AND e.processed_at IS NULL) THEN
            v_quiet := v_quiet || m."StreamId";
        END IF;

        event_work_id := COALESCE(m."EventWorkId", gen_random_uuid());
        INSERT INTO wh_perspective_events (
            event_work_id, stream_id, perspective_name, event_id, status, priority,
            partition_number, instance_id, lease_expiry, created_at,
            recovered_from_dead_letter_id)
        VALUES (
            event_work_id, m."StreamId", m."PerspectiveName", m."EventId", 1,
            COALESCE(m."Priority", 150), compute_partition(m."StreamId", p_partition_count),
            p_instance_id, p_lease_expiry, p_now, m."RecoveredFromDeadLetterId")
        ON CONFLICT DO NOTHING;
        was_newly_created := FOUND;
        CONTINUE WHEN m."RecoveredFromDeadLetterId" IS NOT NULL AND NOT was_newly_created;

        UPDATE wh_dead_letters d
        SET recovery_status = 1,
            recovery_attempts = d.recovery_attempts + 1,
            last_recovery_at = p_now
        WHERE d.dead_letter_id = m."RecoveredFromDeadLetterId";

        UPDATE wh_perspective_cursors c
        SET status = c.status | 32,
            rewind_trigger_event_id = COALESCE(
                (SELECT earlier.event_id FROM wh_event_store earlier
                 WHERE earlier.event_id = c.rewind_trigger_event_id AND earlier.version < item.version),
                item.event_id),
            rewind_flagged_at = p_now,
            rewind_first_flagged_at = COALESCE(c.rewind_first_flagged_at, p_now)
        FROM wh_event_store item, wh_event_store applied
        WHERE was_newly_created
          AND c.stream_id = m."StreamId"
          AND c.perspective_name = m."PerspectiveName"
          AND item.event_id = m."EventId"
          AND applied.event_id = c.last_event_id
          AND item.version < applied.version;

        stream_id := m."StreamId";
        perspective_name := m."PerspectiveName";
        RETURN NEXT;
    END LOOP;
    PERFORM notify_instance_owners('perspective', v_quiet);
END
$$;
