-- Appending events (facts §17.1), and the triggers of the event store (facts §1.16).
--
-- A service uses the triggers to keep digests for its integrity checks. Here they have the real names and do nothing.

-- A CLR type name without the parts that change with every build.
CREATE FUNCTION normalize_event_type(type_name text)
RETURNS text
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
SET search_path FROM CURRENT
AS $$
    SELECT btrim(regexp_replace(
        type_name, ',\s*(Version|Culture|PublicKeyToken)=[^,\]]*', '', 'g'))
$$;

-- The form in which a body is sent. It differs where a body holds packed vectors, which none of ours does.
CREATE FUNCTION wh_event_body_wire_form(p_event_type text, p_body jsonb)
RETURNS jsonb
LANGUAGE sql IMMUTABLE
SET search_path FROM CURRENT
AS $$
    SELECT p_body
$$;

-- Dead-letters an outbox event if its stream doesn't accept it, and returns whether it did. A stream is closed if it is
-- sealed or archived, and it is closed to events of the other kind, ephemeral (flag 8) or permanent. Compacted events
-- (flag 16) have no kind. There are no snapshots here, so the policy NewGeneration acts like AutoRestore.
CREATE FUNCTION _wh_refuse_closed_stream(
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
CREATE FUNCTION _wh_append_event(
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

CREATE FUNCTION _wh_clear_origin_position_unknown()
RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$;

CREATE TRIGGER wh_event_store_clears_position_unknown_trg
    AFTER TRUNCATE ON wh_event_store
    FOR EACH STATEMENT EXECUTE FUNCTION _wh_clear_origin_position_unknown();

CREATE FUNCTION _wh_clear_unsequenced_digests()
RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$;

CREATE TRIGGER wh_event_store_clears_unsequenced_trg
    AFTER TRUNCATE ON wh_event_store
    FOR EACH STATEMENT EXECUTE FUNCTION _wh_clear_unsequenced_digests();

CREATE FUNCTION _wh_forget_origin_position_unknown()
RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$;

CREATE TRIGGER wh_event_store_forgets_position_unknown_delete_trg
    AFTER DELETE ON wh_event_store
    FOR EACH STATEMENT EXECUTE FUNCTION _wh_forget_origin_position_unknown();

CREATE TRIGGER wh_event_store_forgets_position_unknown_update_trg
    AFTER UPDATE ON wh_event_store
    FOR EACH STATEMENT EXECUTE FUNCTION _wh_forget_origin_position_unknown();

CREATE FUNCTION _wh_touch_sealed_epochs_on_insert()
RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$;

CREATE TRIGGER wh_event_store_touches_sealed_epochs_insert_trg
    AFTER INSERT ON wh_event_store
    FOR EACH STATEMENT EXECUTE FUNCTION _wh_touch_sealed_epochs_on_insert();

CREATE FUNCTION _wh_touch_sealed_epochs_on_update()
RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$;

CREATE TRIGGER wh_event_store_touches_sealed_epochs_update_trg
    AFTER UPDATE ON wh_event_store
    FOR EACH STATEMENT EXECUTE FUNCTION _wh_touch_sealed_epochs_on_update();

CREATE FUNCTION _wh_track_unsequenced_digest()
RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RETURN NULL; END $$;

CREATE TRIGGER wh_event_store_tracks_unsequenced_delete_trg
    AFTER DELETE ON wh_event_store
    FOR EACH STATEMENT EXECUTE FUNCTION _wh_track_unsequenced_digest();

CREATE TRIGGER wh_event_store_tracks_unsequenced_insert_trg
    AFTER INSERT ON wh_event_store
    FOR EACH STATEMENT EXECUTE FUNCTION _wh_track_unsequenced_digest();

CREATE TRIGGER wh_event_store_tracks_unsequenced_update_trg
    AFTER UPDATE ON wh_event_store
    FOR EACH STATEMENT EXECUTE FUNCTION _wh_track_unsequenced_digest();
