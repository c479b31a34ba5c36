-- Turns the stand-alone schema into that of Whizbang 0.4521.0 (facts §20). It has no positions and no partition map, and
-- goes by ids wherever the stand-alone schema goes by a position or a version.

-- What the release lacks

DROP FUNCTION _wh_clear_origin_position_unknown, _wh_forget_origin_position_unknown, _wh_touch_sealed_epochs_on_insert,
    _wh_touch_sealed_epochs_on_update, _wh_unflagged_cursor_names_no_trigger CASCADE;

DROP FUNCTION wh_partition_ownership_by_map, wh_partition_map_is_valid, wh_i_own, wh_event_body_wire_form,
    _wh_claim_outbox, _wh_claim_inbox;

DROP TABLE wh_partition_ownership;

ALTER TABLE wh_outbox DROP COLUMN sequence_hold_until, DROP COLUMN emission_position;
ALTER TABLE wh_inbox DROP COLUMN arrival_position;
ALTER TABLE wh_inbox_state DROP COLUMN derivation_scheme;
ALTER TABLE wh_published_partition_assignment DROP COLUMN partition_owners;

DROP SEQUENCE wh_outbox_emission_seq, wh_inbox_arrival_seq;

-- What the stand-alone schema lacks

ALTER TABLE wh_event_store
    ADD COLUMN insert_xid xid8 DEFAULT pg_current_xact_id(),
    ADD COLUMN supersede_slot_at bigint,
    ADD COLUMN supersede_slot_type text;
ALTER TABLE wh_schema_migrations
    ADD COLUMN owner varchar(20) NOT NULL DEFAULT 'whizbang',
    ADD COLUMN applied_version_id integer,
    ADD COLUMN reversal text,
    ADD COLUMN down_sql text;

ALTER TABLE wh_event_body ALTER COLUMN event_data SET NOT NULL, ALTER COLUMN metadata SET NOT NULL;
ALTER TABLE wh_message_associations ALTER COLUMN normalized_message_type TYPE varchar(500);
ALTER TABLE wh_notify_state ALTER COLUMN effective_window_ms SET DEFAULT 0, ALTER COLUMN effective_window_ms SET NOT NULL;

-- This trigger has the real name, and does nothing.
CREATE FUNCTION wh_schema_migration_applied_by()
RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$;

CREATE TRIGGER wh_schema_migrations_applied_by
    AFTER INSERT OR UPDATE ON wh_schema_migrations EXECUTE FUNCTION wh_schema_migration_applied_by();

-- Storing an event writes three more tables. Nothing here reads them, so they have only the columns that identify a row.
CREATE TABLE wh_event_metadata_staging (event_id uuid, recorded_at timestamptz) PARTITION BY RANGE (recorded_at);
CREATE TABLE wh_event_metadata_staging_default PARTITION OF wh_event_metadata_staging DEFAULT;
CREATE TABLE wh_stream_digests (stream_id uuid, event_type text, event_count integer, PRIMARY KEY (stream_id, event_type));
CREATE TABLE wh_unsequenced_digest_changes (event_id uuid);

-- Indexes

DROP INDEX idx_inbox_state_expired;

CREATE INDEX idx_outbox_pending_priority_arrival ON wh_outbox (priority, created_at, message_id)
    INCLUDE (stream_id, instance_id, lease_expiry, scheduled_for, partition_number)
    WHERE processed_at IS NULL AND coalesce_group IS NULL;

CREATE INDEX idx_inbox_state_lease_order ON wh_inbox_state (lease_expiry, received_at, message_id)
    INCLUDE (instance_id, priority, is_event, stream_id, partition_number, scheduled_for)
    WHERE processed_at IS NULL AND instance_id IS NOT NULL;

CREATE INDEX idx_perspective_lease_expiry ON wh_perspective_events (lease_expiry)
    WHERE processed_at IS NULL AND instance_id IS NOT NULL;

CREATE INDEX idx_event_store_slot_at ON wh_event_store
    (origin_service_id, COALESCE(supersede_slot_type, event_type::text), supersede_slot_at)
    WHERE supersede_slot_at IS NOT NULL;
CREATE INDEX idx_event_store_unstamped_insert_xid ON wh_event_store (insert_xid, insert_order)
    WHERE commit_sequence IS NULL;

-- Functions

DROP FUNCTION claim_orphaned_outbox, claim_orphaned_inbox, complete_outbox_published;

-- Also writes the event's metadata and its stream's digest.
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
    INSERT INTO wh_event_metadata_staging VALUES (p_event_id, p_now);
    INSERT INTO wh_stream_digests AS d VALUES (p_stream_id, p_event_type, 1)
    ON CONFLICT (stream_id, event_type) DO UPDATE SET event_count = d.event_count + 1;

    IF FOUND AND p_flags & 64 <> 0 THEN
        UPDATE wh_stream_lifecycle l
        SET state = 'Sealed', sealed_at = p_now, sealed_reason = 'terminal event',
            disposition_due_at = p_now + interval '7 days'
        WHERE l.stream_id = p_stream_id;
    END IF;
END
$$;

-- Takes the messages of one call by stream and id.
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
            FOR UPDATE) ORDER BY given."StreamId", given."MessageId"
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

-- Takes the messages of one call by stream and id.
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
            FOR UPDATE) ORDER BY given."StreamId", given."MessageId"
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

-- An item is late by the id of its event.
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
    SET status = c.status | 32, rewind_trigger_event_id = LEAST(c.rewind_trigger_event_id, m."EventId"),
        rewind_flagged_at = p_now, rewind_first_flagged_at = COALESCE(c.rewind_first_flagged_at, p_now)
    WHERE was_newly_created AND c.stream_id = m."StreamId" AND c.perspective_name = m."PerspectiveName"
      AND c.last_event_id > m."EventId";

        stream_id := m."StreamId";
        perspective_name := m."PerspectiveName";
        RETURN NEXT;
    END LOOP;
    PERFORM notify_instance_owners('perspective', v_quiet);
END
$$;

-- A row's place in the order of its stream.
CREATE OR REPLACE FUNCTION _wh_outbox_place(o wh_outbox)
RETURNS numeric
LANGUAGE sql STABLE
AS $$
    SELECT extract(epoch FROM o.created_at)
$$;

-- As in the stand-alone schema, without the partition map.
CREATE FUNCTION claim_orphaned_outbox(
    p_instance_id uuid, p_instance_rank integer, p_active_instance_count integer,
    p_lease_expiry timestamptz, p_now timestamptz, p_partition_count integer,
    p_stale_cutoff timestamptz, p_max_rows integer DEFAULT NULL,
    p_run_length integer DEFAULT 1, p_max_heads integer DEFAULT NULL,
    p_ledger_deferred boolean DEFAULT false)
RETURNS TABLE (message_id uuid, stream_id uuid, partition_number integer)
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
#variable_conflict use_column
DECLARE
    v_places     bigint := 8 * LEAST(p_max_heads, p_max_rows)::bigint;
    v_ids        uuid[];
    v_streams    uuid[];
    v_partitions integer[];
BEGIN
    WITH due AS NOT MATERIALIZED (
        SELECT * FROM wh_outbox o
        WHERE o.processed_at IS NULL AND o.coalesce_group IS NULL AND (o.scheduled_for IS NULL OR o.scheduled_for <= p_now)
    ), seen AS (
        (SELECT d.message_id FROM due d WHERE d.instance_id IS NULL ORDER BY d.created_at, d.message_id LIMIT v_places)
        UNION ALL
        (SELECT d.message_id FROM due d WHERE d.instance_id IS NOT NULL AND d.lease_expiry < p_now
         ORDER BY d.lease_expiry, d.created_at, d.message_id LIMIT v_places)
    ), free AS MATERIALIZED (
        SELECT o.message_id, COALESCE(o.stream_id, o.message_id) AS lane
        FROM wh_outbox o
        LEFT JOIN _wh_held_streams(p_now) held ON held.stream_id = o.stream_id
        WHERE o.processed_at IS NULL
          AND o.coalesce_group IS NULL
          AND (o.instance_id IS NULL OR o.lease_expiry < p_now)
          AND (o.scheduled_for IS NULL OR o.scheduled_for <= p_now)
          AND CASE WHEN held.instance_id IS NOT NULL THEN held.instance_id = p_instance_id
                   ELSE o.partition_number IS NULL
                        OR o.partition_number % GREATEST(p_active_instance_count, 1) = p_instance_rank END
          AND NOT EXISTS (
              SELECT FROM wh_outbox earlier
              WHERE earlier.stream_id = o.stream_id
                AND earlier.created_at < o.created_at
                AND earlier.processed_at IS NULL
                AND earlier.coalesce_group IS NULL
                AND earlier.scheduled_for > p_now)
    ), locked AS (
        -- This is the only claim that tests the schedule again when it locks a row.
        SELECT o.message_id
        FROM wh_outbox o
        JOIN free f ON f.message_id = o.message_id
        WHERE f.lane IN (SELECT head.lane FROM free head JOIN seen USING (message_id))
          AND o.processed_at IS NULL
          AND (o.instance_id IS NULL OR o.lease_expiry < p_now)
          AND (o.scheduled_for IS NULL OR o.scheduled_for <= p_now)
        ORDER BY o.created_at, _wh_outbox_place(o), o.message_id
        LIMIT p_max_rows
        FOR UPDATE OF o SKIP LOCKED
    ), claimed AS (
        UPDATE wh_outbox o
        SET instance_id = p_instance_id,
            lease_expiry = p_lease_expiry,
            attempts = o.attempts + 1
        FROM locked
        WHERE o.message_id = locked.message_id
        RETURNING o.message_id, o.stream_id, o.partition_number
    )
    SELECT array_agg(c.message_id ORDER BY c.message_id DESC),
           array_agg(c.stream_id ORDER BY c.message_id DESC),
           array_agg(c.partition_number ORDER BY c.message_id DESC)
    INTO v_ids, v_streams, v_partitions
    FROM claimed c;

    IF NOT p_ledger_deferred THEN
        PERFORM wh_lease_claimed_streams(p_instance_id, p_now, p_lease_expiry, v_streams, v_partitions);
    END IF;
    RETURN QUERY SELECT * FROM unnest(v_ids, v_streams, v_partitions);
END
$$;

-- As in the stand-alone schema, without the partition map.
CREATE FUNCTION claim_orphaned_inbox(
    p_instance_id uuid, p_instance_rank integer, p_active_instance_count integer,
    p_lease_expiry timestamptz, p_now timestamptz, p_partition_count integer,
    p_stale_cutoff timestamptz, p_max_rows integer DEFAULT NULL,
    p_allow_steal boolean DEFAULT false, p_idle_max_rows integer DEFAULT 0,
    p_ledger_deferred boolean DEFAULT false)
RETURNS TABLE (message_id uuid, stream_id uuid, partition_number integer)
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
#variable_conflict use_column
DECLARE
    v_has_rival  boolean := EXISTS (SELECT FROM _wh_held_streams(p_now) held WHERE held.instance_id <> p_instance_id);
    v_ids        uuid[];
    v_streams    uuid[];
    v_partitions integer[];
BEGIN
    WITH due AS MATERIALIZED (
        SELECT s.message_id, s.stream_id, s.received_at, s.is_event, COALESCE(s.stream_id, s.message_id) AS lane,
               s.priority > 399 AND s.is_event AND s.instance_id IS NULL AS is_idle,
               CASE WHEN s.priority <= 99 THEN 1
                    WHEN s.priority <= 199 OR s.received_at < p_now - interval '5 minutes' THEN 2
                    ELSE 3 END AS band
        FROM wh_inbox_state s
        LEFT JOIN _wh_held_streams(p_now) held ON held.stream_id = s.stream_id
        WHERE s.processed_at IS NULL
          AND (s.instance_id IS NULL OR s.lease_expiry < p_now)
          AND (s.scheduled_for IS NULL OR s.scheduled_for <= p_now)
          AND CASE WHEN held.instance_id IS NOT NULL THEN held.instance_id = p_instance_id
                   -- A row without a stream counts as held by anyone who holds a stream.
                   WHEN s.stream_id IS NULL AND v_has_rival THEN false
                   ELSE p_allow_steal OR s.partition_number IS NULL
                        OR s.partition_number % GREATEST(p_active_instance_count, 1) = p_instance_rank END
    ), ranked AS (
        SELECT d.*, min(d.band) OVER (PARTITION BY d.lane) AS lane_band,
               row_number() OVER (PARTITION BY d.lane, d.is_event ORDER BY d.received_at, d.message_id) AS turn,
               bool_and(d.is_idle) OVER (PARTITION BY d.lane ORDER BY d.received_at DESC, d.message_id DESC) AS can_wait,
               row_number() OVER (PARTITION BY d.is_idle ORDER BY d.received_at, d.message_id) AS idle_place
        FROM due d
    ), locked AS (
        SELECT s.message_id, s.instance_id IS NOT NULL AND s.error IS NULL AS ended_unreported
        FROM wh_inbox_state s
        JOIN ranked r ON r.message_id = s.message_id
        WHERE s.processed_at IS NULL
          AND (s.instance_id IS NULL OR s.lease_expiry < p_now)
          AND (NOT r.can_wait OR r.idle_place <= p_idle_max_rows)
          -- An interactive row without a stream is never claimed, and crowds out all streams that aren't interactive.
          AND (r.lane_band = 1 AND r.stream_id IS NOT NULL
               OR NOT EXISTS (SELECT FROM due d WHERE d.stream_id IS NULL AND d.band = 1))
        ORDER BY r.lane_band, r.is_event, r.turn, r.received_at, r.message_id
        LIMIT p_max_rows
        FOR UPDATE OF s SKIP LOCKED
    ), claimed AS (
        UPDATE wh_inbox_state s
        SET instance_id = p_instance_id,
            lease_expiry = p_lease_expiry,
            attempts = s.attempts + 1,
            failure_reason = CASE WHEN locked.ended_unreported THEN 6 ELSE s.failure_reason END,
            error = CASE WHEN locked.ended_unreported
                         THEN format('Attempt %s ended without a reported outcome '
                                     '(lease of %s ran out)', s.attempts, s.instance_id)
                         ELSE s.error END
        FROM locked
        WHERE s.message_id = locked.message_id
        RETURNING s.message_id, s.stream_id, s.partition_number
    )
    SELECT array_agg(c.message_id ORDER BY c.message_id),
           array_agg(c.stream_id ORDER BY c.message_id),
           array_agg(c.partition_number ORDER BY c.message_id)
    INTO v_ids, v_streams, v_partitions
    FROM claimed c;

    IF NOT p_ledger_deferred THEN
        PERFORM wh_lease_claimed_streams(p_instance_id, p_now, p_lease_expiry, v_streams, v_partitions);
    END IF;
    RETURN QUERY SELECT * FROM unnest(v_ids, v_streams, v_partitions);
END
$$;

-- As in the stand-alone schema, without the partition map.
CREATE OR REPLACE FUNCTION claim_orphaned_perspective_events(
    p_instance_id uuid, p_lease_expiry timestamptz, p_now timestamptz,
    p_max_streams integer DEFAULT 500, p_instance_rank integer DEFAULT 0,
    p_active_instance_count integer DEFAULT 1, p_max_rows integer DEFAULT NULL,
    p_ledger_deferred boolean DEFAULT false)
RETURNS TABLE (event_work_id uuid, stream_id uuid, perspective_name varchar,
               partition_number integer)
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
#variable_conflict use_column
DECLARE
    v_ids          uuid[];
    v_streams      uuid[];
    v_perspectives varchar[];
    v_partitions   integer[];
BEGIN
    WITH seen AS (
        SELECT e.event_work_id
        FROM wh_perspective_events e
        WHERE e.processed_at IS NULL
          AND (e.instance_id IS NULL OR e.lease_expiry < p_now)
          AND (e.scheduled_for IS NULL OR e.scheduled_for <= p_now)
        ORDER BY e.priority, e.event_id
        LIMIT 8 * GREATEST(p_max_streams, 1)::bigint
    ), free AS MATERIALIZED (
        SELECT e.event_work_id, e.stream_id, e.created_at
        FROM wh_perspective_events e
        LEFT JOIN wh_active_streams owner
            ON owner.stream_id = e.stream_id
           AND owner.assigned_instance_id IN (SELECT l.instance_id FROM wh_live_instances l)
        WHERE e.processed_at IS NULL
          AND (e.instance_id IS NULL OR e.lease_expiry < p_now)
          AND (e.scheduled_for IS NULL OR e.scheduled_for <= p_now)
          AND CASE WHEN owner.stream_id IS NOT NULL THEN owner.assigned_instance_id = p_instance_id
                   ELSE e.partition_number % GREATEST(p_active_instance_count, 1) = p_instance_rank END
          AND NOT EXISTS (
              SELECT FROM wh_perspective_events earlier
              WHERE earlier.stream_id = e.stream_id
                AND earlier.perspective_name = e.perspective_name
                AND earlier.event_id < e.event_id
                AND ((earlier.instance_id IS NOT NULL AND earlier.lease_expiry > p_now)
                     OR earlier.scheduled_for > p_now))
    ), streams AS (
        SELECT f.stream_id
        FROM free f
        JOIN seen USING (event_work_id)
        GROUP BY f.stream_id
        ORDER BY min(f.created_at), f.stream_id
        LIMIT p_max_streams
    ), locked AS (
        SELECT e.event_work_id
        FROM wh_perspective_events e
        WHERE e.event_work_id IN (SELECT f.event_work_id FROM free f JOIN streams s ON s.stream_id = f.stream_id)
          AND e.processed_at IS NULL
          AND (e.instance_id IS NULL OR e.lease_expiry < p_now)
        ORDER BY e.stream_id, e.perspective_name, e.event_id
        LIMIT p_max_rows
        FOR UPDATE OF e SKIP LOCKED
    ), claimed AS (
        UPDATE wh_perspective_events e
        SET instance_id = p_instance_id,
            lease_expiry = p_lease_expiry,
            claimed_at = p_now,
            attempts = e.attempts + 1
        FROM locked
        WHERE e.event_work_id = locked.event_work_id
        RETURNING e.event_work_id, e.stream_id, e.perspective_name, e.partition_number
    )
    SELECT array_agg(c.event_work_id ORDER BY c.event_work_id),
           array_agg(c.stream_id ORDER BY c.event_work_id),
           array_agg(c.perspective_name ORDER BY c.event_work_id),
           array_agg(c.partition_number ORDER BY c.event_work_id)
    INTO v_ids, v_streams, v_perspectives, v_partitions
    FROM claimed c;

    IF NOT p_ledger_deferred THEN
        PERFORM wh_lease_claimed_streams(p_instance_id, p_now, p_lease_expiry, v_streams, v_partitions);
    END IF;
    RETURN QUERY SELECT * FROM unnest(v_ids, v_streams, v_perspectives, v_partitions);
END
$$;

-- Returns the items by the ids of their events.
CREATE OR REPLACE FUNCTION claim_and_fetch_pending_perspective_events(
    p_stream_id uuid, p_perspective_name text, p_instance_id uuid, p_lease_expiry timestamptz, p_now timestamptz)
RETURNS TABLE (out_event_work_id uuid, out_event_id uuid, out_commit_sequence bigint)
LANGUAGE sql
SET search_path FROM CURRENT
AS $$
    UPDATE wh_perspective_events w
    SET instance_id = p_instance_id, lease_expiry = p_lease_expiry, claimed_at = p_now, attempts = w.attempts + 1
    WHERE w.event_work_id IN (
        SELECT free.event_work_id
        FROM wh_perspective_events free
        JOIN wh_event_store e ON e.event_id = free.event_id AND e.commit_sequence IS NOT NULL
        WHERE free.stream_id = p_stream_id AND free.perspective_name = p_perspective_name
          AND free.processed_at IS NULL
          AND (free.instance_id IS NULL OR free.lease_expiry < p_now)
          AND (free.scheduled_for IS NULL OR free.scheduled_for <= p_now)
        FOR UPDATE OF free SKIP LOCKED);

    SELECT w.event_work_id, w.event_id, e.commit_sequence
    FROM wh_perspective_events w
    JOIN wh_event_store e ON e.event_id = w.event_id AND e.commit_sequence IS NOT NULL
    WHERE w.stream_id = p_stream_id AND w.perspective_name = p_perspective_name
      AND w.instance_id = p_instance_id AND w.processed_at IS NULL
    ORDER BY w.event_id;
$$;

-- Also records an event that its sender hasn't given a sequence.
CREATE OR REPLACE FUNCTION _wh_store_received_event(p_message_id uuid, p_now timestamptz)
RETURNS boolean
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
DECLARE
    v_row    wh_inbox := (SELECT i FROM wh_inbox i WHERE i.message_id = p_message_id);
    v_reason integer := CASE
        WHEN EXISTS (SELECT FROM wh_stream_lifecycle l WHERE l.stream_id = v_row.stream_id AND l.sealed_at IS NOT NULL)
            THEN 25
        WHEN v_row.flags & 16 = 0 AND v_row.flags & 8 <> (
            SELECT e.flags & 8 FROM wh_event_store e
            WHERE e.stream_id = v_row.stream_id AND e.flags & 16 = 0
            ORDER BY e.version DESC LIMIT 1)
            THEN 22
    END;
BEGIN
    IF v_reason IS NOT NULL THEN
        UPDATE wh_inbox_state s
        SET processed_at = p_now, status = s.status | 32768, failure_reason = v_reason,
            instance_id = NULL, lease_expiry = NULL
        WHERE s.message_id = p_message_id;

        INSERT INTO wh_dead_letters (
            dead_letter_id, source_table, source_id, stream_id, message_type, envelope, metadata,
            failure_reason, error_text, attempts_when_dlq, generation)
        VALUES (
            gen_random_uuid(), 'wh_inbox', p_message_id, v_row.stream_id, v_row.message_type,
            jsonb_build_object('event_data', v_row.event_data, 'metadata', v_row.metadata), v_row.metadata,
            v_reason, 'the stream refused the event', 0, 'whizbang/event-store-copy');
        RETURN false;
    END IF;

    PERFORM _wh_append_event(
        p_message_id, v_row.stream_id, v_row.message_type, v_row.scope, v_row.flags,
        COALESCE(v_row.event_data -> 'p', v_row.event_data), v_row.metadata, p_now);
    UPDATE wh_event_store e
    SET origin_service_id = v_row.source_service_id, origin_commit_sequence = v_row.source_commit_sequence
    WHERE e.event_id = p_message_id;
    UPDATE wh_inbox_state s SET chain_emitted_at = p_now WHERE s.message_id = p_message_id;
    INSERT INTO wh_unsequenced_digest_changes SELECT p_message_id WHERE COALESCE(v_row.source_commit_sequence, 0) = 0;
    RETURN true;
END
$$;

-- Stores the events that the instance holds, in the order of their ids. An event that it doesn't hold keeps back those
-- with a greater id, unless it arrived after all that it holds.
CREATE OR REPLACE FUNCTION _emit_event_store_chain_for_inbox(
    p_instance_id uuid, p_lease_expiry timestamptz, p_now timestamptz, p_partition_count integer DEFAULT 10000)
RETURNS integer
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
DECLARE
    v_event  record;
    v_stored integer := 0;
BEGIN
    FOR v_event IN
        WITH unstored AS (
            SELECT u.*, lease.is_held,
                   max(u.received_at) FILTER (WHERE lease.is_held) OVER (PARTITION BY u.stream_id) AS newest_held_at
            FROM _wh_unstored_events() u,
                 LATERAL (SELECT (u.instance_id = p_instance_id AND u.lease_expiry > p_now) IS TRUE) AS lease (is_held)
        )
        SELECT u.message_id, u.is_held,
               bool_or(NOT u.is_held AND u.received_at <= u.newest_held_at)
                   OVER (PARTITION BY u.stream_id ORDER BY u.message_id) AS must_wait
        FROM unstored u
        ORDER BY u.stream_id, u.message_id
    LOOP
        CONTINUE WHEN NOT v_event.is_held;
        IF v_event.must_wait THEN
            -- The event keeps its lease, and gets its attempt back. Nothing else marks it.
            UPDATE wh_inbox_state s SET attempts = GREATEST(s.attempts - 1, 0) WHERE s.message_id = v_event.message_id;
        ELSIF _wh_store_received_event(v_event.message_id, p_now) THEN
            v_stored := v_stored + 1;
        END IF;
    END LOOP;
    RETURN v_stored;
END
$$;

CREATE FUNCTION complete_outbox_published(p_ids uuid[], p_debug_mode boolean DEFAULT false)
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
