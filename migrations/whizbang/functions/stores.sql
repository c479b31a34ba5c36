-- How the service stores messages, new ones and those that return from the dead letters (facts §3.4, §3.5 and §17.1).
--
-- A message that names its dead letter takes that letter from pending (0) to recovering (1). If the letter is in another
-- state, or the id is in the table already, nothing happens and no row is returned. Owners are rung only for a stream in
-- which nothing waited. Storing a message locks one waiting row of its stream until the caller commits.

-- A sender that does not know its origin is taken for this service itself.
CREATE FUNCTION _wh_inbox_fill_source_defaults()
RETURNS trigger
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
BEGIN
    IF NEW.source_service_id IS NULL THEN
        SELECT c.service_id INTO NEW.source_service_id FROM wh_service_config c;
    END IF;
    NEW.source_commit_sequence := COALESCE(NEW.source_commit_sequence, 0);
    RETURN NEW;
END
$$;

CREATE TRIGGER wh_inbox_fill_source_defaults_trg
    BEFORE INSERT ON wh_inbox
    FOR EACH ROW EXECUTE FUNCTION _wh_inbox_fill_source_defaults();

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

-- A missing scope becomes JSON null, and priority 0 the default. A refused event is returned like a stored one, even
-- though its row is gone. Purge markers are ignored.
CREATE FUNCTION store_outbox_messages(
    p_messages jsonb, p_instance_id uuid, p_lease_expiry timestamptz, p_now timestamptz,
    p_partition_count integer)
RETURNS TABLE (message_id uuid, stream_id uuid, was_newly_created boolean)
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
#variable_conflict use_column
DECLARE
    m       record;
    v_quiet uuid[] := '{}';
BEGIN
    FOR m IN
        SELECT given.*, COALESCE(element -> 'Envelope', '{}') AS body, COALESCE(element -> 'Metadata', '{}') AS metadata,
               COALESCE(element -> 'Scope', 'null') AS scope
        FROM jsonb_array_elements(p_messages) AS element, jsonb_to_record(element) AS given (
            "MessageId" uuid, "Destination" text, "MessageType" text, "EnvelopeType" text, "StreamId" uuid,
            "IsEvent" boolean, "Priority" integer, "Flags" integer, "ScheduledFor" timestamptz,
            "CoalesceGroup" text, "RecoveredFromDeadLetterId" uuid)
        WHERE given."RecoveredFromDeadLetterId" IS NULL OR EXISTS (
            SELECT FROM wh_dead_letters d
            WHERE d.dead_letter_id = given."RecoveredFromDeadLetterId"
              AND d.recovery_status = 0 AND d.recovered_at IS NULL
            FOR UPDATE)
    LOOP
        IF NOT EXISTS (SELECT FROM wh_outbox o
                       WHERE o.stream_id = m."StreamId" AND o.processed_at IS NULL
                         AND o.published_at IS NULL AND o.coalesce_group IS NULL) THEN
            v_quiet := v_quiet || m."StreamId";
        END IF;

        -- One waiting row and one projection item of the stream stay locked until the caller commits.
        PERFORM FROM wh_outbox o
        WHERE o.stream_id = m."StreamId" AND o.processed_at IS NULL AND o.published_at IS NULL
          AND o.coalesce_group IS NULL AND (o.scheduled_for IS NULL OR o.scheduled_for <= p_now)
        ORDER BY o.created_at LIMIT 1 FOR SHARE SKIP LOCKED;
        PERFORM FROM wh_perspective_events e
        WHERE e.stream_id = m."StreamId" AND e.processed_at IS NULL
        ORDER BY e.event_id LIMIT 1 FOR SHARE SKIP LOCKED;

        INSERT INTO wh_outbox (
            message_id, destination, message_type, envelope_type, event_data, metadata, scope,
            stream_id, partition_number, is_event, priority, flags, scheduled_for,
            coalesce_group, instance_id, lease_expiry, created_at, recovered_from_dead_letter_id)
        VALUES (
            m."MessageId", m."Destination", m."MessageType", m."EnvelopeType", m.body, m.metadata, m.scope,
            m."StreamId", compute_partition(m."StreamId", p_partition_count),
            COALESCE(m."IsEvent", false), COALESCE(NULLIF(m."Priority", 0), 150), COALESCE(m."Flags", 0),
            m."ScheduledFor", NULLIF(m."CoalesceGroup", ''), p_instance_id, p_lease_expiry, p_now,
            m."RecoveredFromDeadLetterId")
        ON CONFLICT (message_id) DO NOTHING;
        was_newly_created := FOUND;
        CONTINUE WHEN m."RecoveredFromDeadLetterId" IS NOT NULL AND NOT was_newly_created;

        UPDATE wh_dead_letters d
        SET recovery_status = 1,
            recovery_attempts = d.recovery_attempts + 1,
            last_recovery_at = p_now
        WHERE d.dead_letter_id = m."RecoveredFromDeadLetterId";

        IF was_newly_created AND m."IsEvent" AND m."StreamId" IS NOT NULL THEN
            PERFORM pg_advisory_xact_lock(hashtext('wh_event_store:' || m."StreamId"));
            IF NOT _wh_refuse_closed_stream(m."MessageId", m."StreamId", p_instance_id, p_now) THEN
                PERFORM _wh_append_event(
                    m."MessageId", m."StreamId", m."MessageType", m.scope, COALESCE(m."Flags", 0),
                    COALESCE(m.body -> 'p', m.body), m.metadata, p_now);
            END IF;
        END IF;
        message_id := m."MessageId";
        stream_id := m."StreamId";
        RETURN NEXT;
    END LOOP;
    PERFORM notify_instance_owners('outbox', v_quiet);
END
$$;

-- Never leases, and returns only the messages that will run. A message whose id was seen before is dropped. A repair
-- copy for a purged stream, and an event that a later one of the same origin has superseded, are stored as processed.
-- None of that applies to a recovery.
CREATE FUNCTION store_inbox_messages(
    p_messages jsonb, p_instance_id uuid, p_lease_expiry timestamptz, p_now timestamptz,
    p_partition_count integer)
RETURNS TABLE (message_id uuid, stream_id uuid, was_newly_created boolean)
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
#variable_conflict use_column
DECLARE
    m         record;
    v_settled text;
    v_quiet   uuid[] := '{}';
BEGIN
    FOR m IN
        SELECT given.*, COALESCE(element -> 'Envelope', '{}') AS body, COALESCE(element -> 'Metadata', '{}') AS metadata,
               COALESCE(element -> 'Scope', 'null') AS scope, COALESCE(NULLIF(given."Priority", 0), 150) AS priority,
               given."RecoveredFromDeadLetterId" IS NOT NULL AS is_recovery
        FROM jsonb_array_elements(p_messages) AS element, jsonb_to_record(element) AS given (
            "MessageId" uuid, "HandlerName" text, "MessageType" text, "StreamId" uuid, "IsEvent" boolean,
            "Priority" integer, "Flags" integer, "SourceServiceId" uuid,
            "SourceCommitSequence" bigint, "RecoveredFromDeadLetterId" uuid, "RestoreIfMissing" boolean)
        WHERE given."RecoveredFromDeadLetterId" IS NULL OR EXISTS (
            SELECT FROM wh_dead_letters d
            WHERE d.dead_letter_id = given."RecoveredFromDeadLetterId"
              AND d.recovery_status = 0 AND d.recovered_at IS NULL
            FOR UPDATE)
    LOOP
        IF NOT EXISTS (SELECT FROM wh_inbox_state s
                       WHERE s.stream_id = m."StreamId" AND s.processed_at IS NULL) THEN
            v_quiet := v_quiet || m."StreamId";
        END IF;
        PERFORM FROM wh_inbox_state s
        WHERE s.stream_id = m."StreamId" AND s.processed_at IS NULL
          AND (s.scheduled_for IS NULL OR s.scheduled_for <= p_now)
        ORDER BY s.received_at LIMIT 1 FOR SHARE SKIP LOCKED;

        was_newly_created := false;
        IF m.is_recovery OR NOT EXISTS (SELECT FROM wh_message_deduplication k WHERE k.message_id = m."MessageId") THEN
            INSERT INTO wh_inbox (
                message_id, handler_name, message_type, event_data, metadata, scope, stream_id,
                is_event, priority, flags, source_service_id, source_commit_sequence, received_at)
            VALUES (
                m."MessageId", m."HandlerName", m."MessageType", m.body, m.metadata, m.scope, m."StreamId",
                COALESCE(m."IsEvent", false), m.priority, COALESCE(m."Flags", 0),
                NULLIF(m."SourceServiceId", '00000000-0000-0000-0000-000000000000'),
                COALESCE(m."SourceCommitSequence", 0), p_now)
            ON CONFLICT (message_id) DO NOTHING;
            was_newly_created := FOUND;
        END IF;
        CONTINUE WHEN m.is_recovery AND NOT was_newly_created;

        INSERT INTO wh_message_deduplication AS k (message_id, first_seen_at)
        VALUES (m."MessageId", p_now)
        ON CONFLICT (message_id) DO UPDATE SET observation_count = k.observation_count + 1;
        CONTINUE WHEN NOT was_newly_created;

        v_settled := CASE
            WHEN m."RestoreIfMissing" AND EXISTS (
                SELECT FROM wh_stream_purge_markers k WHERE k.stream_id = m."StreamId" AND k.perspective_name = '*')
            THEN 'repair refused: the stream was purged'
            WHEN m."Flags" & 128 <> 0 AND NOT m.is_recovery AND EXISTS (
                SELECT FROM wh_event_store e
                WHERE e.stream_id = m."StreamId"
                  AND e.supersede_key = m.metadata ->> 'sk'
                  AND COALESCE(e.supersede_group, e.event_type)
                      = COALESCE(m.metadata ->> 'sg', normalize_event_type(m."MessageType"))
                  AND e.origin_service_id = m."SourceServiceId"
                  AND e.origin_commit_sequence > m."SourceCommitSequence")
            THEN 'repair satisfied: a newer event supersedes this one'
        END;

        INSERT INTO wh_inbox_state (
            message_id, stream_id, received_at, priority, is_event, partition_number,
            recovered_from_dead_letter_id, status, processed_at, error)
        VALUES (
            m."MessageId", m."StreamId", p_now, m.priority, COALESCE(m."IsEvent", false),
            compute_partition(m."StreamId", p_partition_count), m."RecoveredFromDeadLetterId",
            CASE WHEN v_settled IS NULL THEN 1 ELSE 5 END,
            CASE WHEN v_settled IS NOT NULL THEN p_now END,
            v_settled);
        CONTINUE WHEN v_settled IS NOT NULL;

        UPDATE wh_dead_letters d
        SET recovery_status = 1,
            recovery_attempts = d.recovery_attempts + 1,
            last_recovery_at = p_now
        WHERE d.dead_letter_id = m."RecoveredFromDeadLetterId";

        message_id := m."MessageId";
        stream_id := m."StreamId";
        RETURN NEXT;
    END LOOP;
    PERFORM notify_instance_owners('inbox', v_quiet);
END
$$;

-- An item whose event has a smaller version than the cursor's event asks for a rewind, from the earliest such event.
-- Nothing is late if the cursor's event is not in the event store.
CREATE FUNCTION store_perspective_events(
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
        PERFORM FROM wh_perspective_events e
        WHERE e.stream_id = m."StreamId" AND e.processed_at IS NULL
        ORDER BY e.event_id LIMIT 1 FOR SHARE SKIP LOCKED;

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
