-- The store functions write what the library's do (facts §17.1).

-- Dead-letters an outbox event if its stream doesn't accept it, and returns whether it did. A stream is closed if it is
-- sealed or archived, and it is closed to events of the other kind, ephemeral (flag 8) or permanent. Compacted events
-- (flag 16) have no kind. There are no snapshots here, so the policy NewGeneration acts like AutoRestore.
CREATE OR REPLACE FUNCTION _wh_refuse_closed_stream(
    p_message_id uuid, p_stream_id uuid, p_instance_id uuid, p_now timestamptz)
RETURNS boolean
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
DECLARE
    v_flags  integer := (SELECT o.flags FROM wh_outbox o WHERE o.message_id = p_message_id);
    v_reason integer;
    v_letter uuid;
BEGIN
    SELECT CASE WHEN l.sealed_at IS NOT NULL THEN 25
                WHEN p.append_to_archived IN ('AutoRestore', 'NewGeneration') THEN 27
                ELSE 26 END
    INTO v_reason
    FROM wh_stream_lifecycle l
    LEFT JOIN wh_stream_type_policies p ON p.stream_type = l.stream_type
    WHERE l.stream_id = p_stream_id AND (l.sealed_at IS NOT NULL OR l.state = 'Archived');

    IF v_reason IS NULL AND v_flags & 16 = 0 AND v_flags & 8 <> (
        SELECT e.flags & 8 FROM wh_event_store e
        WHERE e.stream_id = p_stream_id AND e.flags & 16 = 0
        ORDER BY e.version DESC LIMIT 1)
    THEN
        v_reason := 22;
    END IF;
    IF v_reason IS NULL THEN
        RETURN false;
    END IF;

    v_letter := move_to_dead_letters(
        gen_random_uuid(), 'wh_outbox', p_message_id, v_reason,
        CASE v_reason WHEN 22 THEN 'WHIZ133: the stream holds events of the other kind'
                      WHEN 25 THEN 'StreamSealed: the stream accepts no more events'
                      WHEN 26 THEN 'StreamArchived: the stream is archived'
                      ELSE 'AwaitingRestore: the stream is archived and has to be restored first' END,
        p_instance_id, 'whizbang/event-store-copy');

    IF v_reason = 27 THEN
        UPDATE wh_dead_letters d
        SET recovery_status = 2, operator_disposition = 2
        WHERE d.dead_letter_id = v_letter;

        -- A failed restore is not tried again.
        INSERT INTO wh_archive_restore_requests AS r (stream_id, state, requested_at, updated_at)
        VALUES (p_stream_id, 'Pending', p_now, p_now)
        ON CONFLICT (stream_id) DO UPDATE
        SET state = 'Pending', requested_at = p_now, updated_at = p_now
        WHERE r.state = 'Restored';
    END IF;
    RETURN true;
END
$$;

-- Appends an event unless it is stored already, and gives each projection of its type an item. Flags: 8 ephemeral (no
-- lifecycle row), 64 seals the stream, 128 superseding.
--
-- The append shares a statement with an upsert, as in the library. `migrate grants` must still see that it needs no
-- UPDATE on the event store.
CREATE OR REPLACE FUNCTION _wh_append_event(
    p_event_id uuid, p_stream_id uuid, p_event_type text, p_scope jsonb, p_flags integer,
    p_body jsonb, p_metadata jsonb, p_now timestamptz)
RETURNS void
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
DECLARE
    v_stream_type text := split_part(p_event_type, ',', 1);
    v_event_type  text := normalize_event_type(p_event_type);
BEGIN
    WITH appended AS (
        INSERT INTO wh_event_store (
            event_id, stream_id, aggregate_id, aggregate_type, event_type, scope, version,
            created_at, flags, supersede_key, supersede_group)
        SELECT p_event_id, p_stream_id, p_stream_id, v_stream_type, v_event_type, p_scope,
               COALESCE(max(e.version), 0) + 1, p_now, p_flags,
               CASE WHEN p_flags & 128 <> 0 THEN p_metadata ->> 'sk' END,
               CASE WHEN p_flags & 128 <> 0 THEN p_metadata ->> 'sg' END
        FROM wh_event_store e
        WHERE e.stream_id = p_stream_id
        ON CONFLICT (event_id) DO NOTHING
        RETURNING version
    ), body AS (
        INSERT INTO wh_event_body (event_id, event_data, metadata)
        SELECT p_event_id, p_body, p_metadata FROM appended
    ), items AS (
        INSERT INTO wh_perspective_events (
            stream_id, perspective_name, event_id, status, partition_number, created_at)
        SELECT p_stream_id, a.target_name, p_event_id, 1, compute_partition(p_stream_id), p_now
        FROM appended, wh_message_associations a
        WHERE a.association_type = 'perspective' AND a.normalized_message_type = v_event_type
        ON CONFLICT DO NOTHING
    )
    INSERT INTO wh_stream_lifecycle (
        stream_id, stream_type, tenant, first_appended_at, first_event_at, last_appended_bucket,
        last_version)
    SELECT p_stream_id, v_stream_type, p_scope ->> 't', p_now, p_now, date_trunc('hour', p_now), appended.version
    FROM appended
    WHERE p_flags & 8 = 0
    ON CONFLICT (stream_id) DO UPDATE
    SET last_appended_bucket = excluded.last_appended_bucket, last_version = excluded.last_version;

    IF FOUND AND p_flags & 64 <> 0 THEN
        UPDATE wh_stream_lifecycle l
        SET state = 'Sealed', sealed_at = p_now, sealed_reason = 'terminal event',
            disposition_due_at = p_now + interval '7 days'
        WHERE l.stream_id = p_stream_id;
    END IF;
END
$$;

-- A missing scope becomes JSON null, and priority 0 the default. A refused event is returned like a stored one, even
-- though its row is gone. Purge markers are ignored.
CREATE OR REPLACE FUNCTION store_outbox_messages(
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
CREATE OR REPLACE FUNCTION store_inbox_messages(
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

INSERT INTO wh_schema_versions (library_version, notes)
VALUES ('stand-alone-e-plus-4', 'December 2026 schema with revised functions, written by the operator CLI');
