-- How a message becomes a dead letter, and what follows from that (facts §1.9, §1.10, §1.16 and §3.1).

CREATE FUNCTION current_dead_letter_fingerprint_version()
RETURNS smallint
LANGUAGE sql IMMUTABLE PARALLEL SAFE
SET search_path FROM CURRENT
AS $$ SELECT 1::smallint $$;

-- The first capitalised identifier of line 1 and the first three frames that are neither
-- the framework's nor the library's own. All texts with one such identifier and no frames
-- share one value, whatever else they say.
CREATE FUNCTION compute_dead_letter_fingerprint(p_error_text text)
RETURNS text
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
SET search_path FROM CURRENT
AS $$
    WITH lines AS (
        SELECT line.content, line.number
        FROM string_to_table(p_error_text, E'\n') WITH ORDINALITY AS line (content, number)
    ), frames AS (
        SELECT btrim(substring(lines.content FROM '^\s+at ([^(\r]+)')) AS frame, lines.number
        FROM lines
        WHERE lines.number > 1 AND lines.content ~ '^\s+at '
    ), kept AS (
        SELECT frames.frame, frames.number
        FROM frames
        WHERE frames.frame !~ '^(Microsoft|System|Npgsql|Whizbang\.Core\.(Workers|Messaging\.Internal))\.'
        ORDER BY frames.number
        LIMIT 3
    ), parts AS (
        SELECT 0 AS number,
               substring(lines.content FROM '\m[A-Z][A-Za-z0-9_]*(?:\.[A-Za-z0-9_]+)*') AS part
        FROM lines
        WHERE lines.number = 1
        UNION ALL
        SELECT kept.number, kept.frame FROM kept
    )
    SELECT left(encode(sha256(convert_to(
        COALESCE(string_agg(parts.part, ':' ORDER BY parts.number), ''), 'UTF8')), 'hex'), 16)
    FROM parts
$$;

-- Clusters that have no rows any more keep their last count: the rollup only grows.
CREATE FUNCTION aggregate_dead_letters()
RETURNS void
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
BEGIN
    UPDATE wh_dead_letters d
    SET error_fingerprint = compute_dead_letter_fingerprint(d.error_text),
        error_fingerprint_version = current_dead_letter_fingerprint_version()
    WHERE d.error_text IS NOT NULL
      AND d.error_fingerprint_version IS DISTINCT FROM current_dead_letter_fingerprint_version();

    INSERT INTO wh_dead_letter_summary AS s (
        error_fingerprint, source_table, message_type,
        occurrence_count, first_seen_at, last_seen_at, sample_error_text)
    SELECT d.error_fingerprint, d.source_table, d.message_type,
           count(*), min(d.dead_lettered_at), max(d.dead_lettered_at),
           (array_agg(d.error_text ORDER BY d.dead_lettered_at DESC, d.dead_letter_id))[1]
    FROM wh_dead_letters d
    WHERE d.error_fingerprint IS NOT NULL AND d.error_text IS NOT NULL
    GROUP BY d.error_fingerprint, d.source_table, d.message_type
    ON CONFLICT (error_fingerprint, source_table, message_type) DO UPDATE
    SET occurrence_count = excluded.occurrence_count,
        first_seen_at = LEAST(s.first_seen_at, excluded.first_seen_at),
        last_seen_at = GREATEST(s.last_seen_at, excluded.last_seen_at),
        sample_error_text = excluded.sample_error_text;
END
$$;

-- Takes the row whatever its lease, status or processed_at say, and returns NULL if it is gone. The dead letter holds
-- all that an outbox message was, and has the row's metadata a second time in its own column. A recovery counts toward
-- the message's retries from the moment it begins.
--
-- The attempts and the error of an inbox row come from its state row. Without one, the result is NULL and the message
-- is gone for good.
CREATE FUNCTION move_to_dead_letters(
    p_dead_letter_id uuid, p_source_table text, p_source_id uuid, p_failure_reason integer,
    p_error_text text, p_instance_id uuid, p_generation text)
RETURNS uuid
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
DECLARE
    v_stream_id        uuid;
    v_message_type     text;
    v_destination      text;
    v_perspective_name text;
    v_envelope         jsonb;
    v_attempts         integer;
    v_row_error        text;
    v_error_text       text;
    v_fingerprint      text;
    v_spent_budget     integer;
BEGIN
    CASE p_source_table
    WHEN 'wh_outbox' THEN
        DELETE FROM wh_outbox o
        WHERE o.message_id = p_source_id
        RETURNING o.stream_id, o.message_type, o.destination, o.attempts,
                  jsonb_build_object(
                      'event_data', o.event_data, 'metadata', o.metadata,
                      'envelope_type', o.envelope_type, 'is_event', o.is_event,
                      'flags', o.flags, 'scope', o.scope, 'priority', o.priority,
                      'scheduled_for', o.scheduled_for, 'coalesce_group', o.coalesce_group)
        INTO v_stream_id, v_message_type, v_destination, v_attempts, v_envelope;
    WHEN 'wh_inbox' THEN
        WITH gone AS (
            DELETE FROM wh_inbox i
            WHERE i.message_id = p_source_id
            RETURNING i.message_id, i.stream_id, i.message_type,
                      jsonb_build_object('event_data', i.event_data,
                                         'metadata', i.metadata) AS envelope
        )
        SELECT gone.stream_id, gone.message_type, s.attempts, s.error, gone.envelope
        INTO v_stream_id, v_message_type, v_attempts, v_row_error, v_envelope
        FROM gone JOIN wh_inbox_state s ON s.message_id = gone.message_id;
    WHEN 'wh_perspective_events' THEN
        DELETE FROM wh_perspective_events e
        WHERE e.event_work_id = p_source_id
        RETURNING e.stream_id, 'perspective_event', e.perspective_name, e.attempts, e.error,
                  jsonb_build_object('event_id', e.event_id,
                                     'perspective_name', e.perspective_name,
                                     'priority', e.priority)
        INTO v_stream_id, v_message_type, v_perspective_name, v_attempts, v_row_error,
             v_envelope;
    ELSE
        RAISE EXCEPTION 'move_to_dead_letters: unknown source table %', p_source_table;
    END CASE;

    IF NOT FOUND THEN
        RETURN NULL;
    END IF;

    v_error_text := CASE
        WHEN p_error_text IS NULL THEN v_row_error
        ELSE p_error_text || COALESCE(', last error: ' || v_row_error, '')
    END;
    v_fingerprint := compute_dead_letter_fingerprint(v_error_text);

    -- A recovery that is not settled yet (state 1) does not count.
    SELECT COALESCE(sum(d.recovery_attempts), 0)
    INTO v_spent_budget
    FROM wh_dead_letters d
    WHERE d.source_table = p_source_table
      AND d.source_id = p_source_id
      AND d.generation = p_generation;

    INSERT INTO wh_dead_letters (
        dead_letter_id, source_table, source_id, stream_id, message_type, destination,
        perspective_name, envelope, metadata, failure_reason, error_text, attempts_when_dlq,
        dead_lettered_by, recovery_attempts, generation,
        error_fingerprint, error_fingerprint_version)
    VALUES (
        p_dead_letter_id, p_source_table, p_source_id, v_stream_id, v_message_type,
        v_destination, v_perspective_name, v_envelope, COALESCE(v_envelope -> 'metadata', '{}'), p_failure_reason, v_error_text,
        v_attempts, p_instance_id, v_spent_budget, p_generation,
        v_fingerprint,
        CASE WHEN v_fingerprint IS NOT NULL
             THEN current_dead_letter_fingerprint_version() END);
    RETURN p_dead_letter_id;
END
$$;

-- Keeps what the broker gave up on. Idempotent by message id: a second death of the same
-- id at the broker is not stored. A body that is no JSON is kept as a JSON string.
CREATE FUNCTION wh_import_dead_letter(
    p_dead_letter_id uuid, p_message_id uuid, p_stream_id uuid, p_message_type text,
    p_destination text, p_envelope_json text, p_broker_reason text,
    p_broker_description text, p_enqueued_at timestamptz, p_delivery_count integer,
    p_instance_id uuid, p_generation text)
RETURNS boolean
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
DECLARE
    v_body        jsonb;
    v_error_text  text := 'BrokerDeadLetter: '
        || concat_ws(' — ', COALESCE(p_broker_reason, 'rejected'), p_broker_description);
    v_fingerprint text := compute_dead_letter_fingerprint(v_error_text);
BEGIN
    BEGIN
        v_body := p_envelope_json::jsonb;
    EXCEPTION WHEN data_exception THEN
        v_body := to_jsonb(p_envelope_json);
    END;

    INSERT INTO wh_dead_letters (
        dead_letter_id, source_table, source_id, stream_id, message_type, destination,
        envelope, metadata, failure_reason, error_text, attempts_when_dlq,
        dead_lettered_by, generation, error_fingerprint, error_fingerprint_version)
    VALUES (
        p_dead_letter_id, 'broker', p_message_id, p_stream_id,
        COALESCE(p_message_type, 'unknown'), p_destination,
        jsonb_build_object('event_data', v_body, 'metadata', '{}'::jsonb),
        jsonb_strip_nulls(jsonb_build_object(
            'broker_reason', p_broker_reason, 'broker_description', p_broker_description,
            'broker_enqueued_at', p_enqueued_at, 'broker_delivery_count', p_delivery_count,
            'imported_at', now())),
        17, v_error_text, COALESCE(p_delivery_count, 0),
        p_instance_id, p_generation, v_fingerprint,
        CASE WHEN v_fingerprint IS NOT NULL
             THEN current_dead_letter_fingerprint_version() END)
    ON CONFLICT (source_id) WHERE source_table = 'broker' DO NOTHING;
    RETURN FOUND;
END
$$;

-- Rings every instance seen within five minutes. It fires on INSERT alone, so scheduling
-- another attempt of an old dead letter wakes nobody.
CREATE FUNCTION _notify_dead_letter_ready()
RETURNS trigger
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
BEGIN
    PERFORM pg_notify('wh_work_i_' || i.instance_id, 'deadletter')
    FROM wh_service_instances i
    WHERE i.last_heartbeat_at > now() - interval '5 minutes';
    RETURN NEW;
END
$$;

CREATE TRIGGER trg_wh_dead_letters_notify
    AFTER INSERT ON wh_dead_letters
    FOR EACH ROW EXECUTE FUNCTION _notify_dead_letter_ready();

-- A newer dead letter of the same message says that an earlier recovery came to nothing. A broker's message is recovered
-- into the inbox, so an inbox dead letter replaces the broker's too.
CREATE FUNCTION _wh_settle_superseded_recovery()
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

CREATE TRIGGER trg_wh_dead_letters_settle_superseded_recovery
    AFTER INSERT ON wh_dead_letters
    FOR EACH ROW WHEN (NEW.source_table <> 'broker')
    EXECUTE FUNCTION _wh_settle_superseded_recovery();

-- Ignores the state of the dead letter. The key * stands for the handlers that have no row.
CREATE FUNCTION _wh_collective_progress_abandon()
RETURNS trigger
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
DECLARE
    v_event_id uuid := NEW.envelope ->> 'event_id';
BEGIN
    UPDATE wh_collective_apply_progress p
    SET abandoned = true
    WHERE p.event_id = v_event_id AND NOT p.completed;

    INSERT INTO wh_collective_apply_progress (event_id, entry_key, abandoned, applied_at)
    VALUES (v_event_id, '*', true, now())
    ON CONFLICT (event_id, entry_key) DO NOTHING;
    RETURN NULL;
END
$$;

CREATE TRIGGER trg_wh_collective_progress_abandon
    AFTER INSERT ON wh_dead_letters
    FOR EACH ROW
    WHEN (NEW.source_table = 'wh_perspective_events' AND NEW.perspective_name = '__collective__')
    EXECUTE FUNCTION _wh_collective_progress_abandon();

CREATE FUNCTION _wh_collective_progress_recovered()
RETURNS trigger
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
DECLARE
    v_event_id uuid := NEW.envelope ->> 'event_id';
BEGIN
    DELETE FROM wh_collective_apply_progress p WHERE p.event_id = v_event_id AND p.entry_key = '*';

    UPDATE wh_collective_apply_progress p
    SET abandoned = false
    WHERE p.event_id = v_event_id AND p.abandoned;
    RETURN NULL;
END
$$;

CREATE TRIGGER trg_wh_collective_progress_recovered
    AFTER UPDATE OF recovered_at ON wh_dead_letters
    FOR EACH ROW
    WHEN (NEW.source_table = 'wh_perspective_events' AND NEW.perspective_name = '__collective__'
          AND OLD.recovered_at IS NULL AND NEW.recovered_at IS NOT NULL)
    EXECUTE FUNCTION _wh_collective_progress_recovered();

-- Deleting the last dead letter of an event deletes its abandoned rows, and their through_id with them.
CREATE FUNCTION _wh_collective_progress_forget()
RETURNS trigger
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
BEGIN
    DELETE FROM wh_collective_apply_progress p
    WHERE p.event_id = (OLD.envelope ->> 'event_id')::uuid
      AND p.abandoned
      AND NOT EXISTS (
          SELECT FROM wh_dead_letters d
          WHERE d.stream_id = OLD.stream_id
            AND d.source_table = 'wh_perspective_events'
            AND d.perspective_name = '__collective__'
            AND d.envelope ->> 'event_id' = OLD.envelope ->> 'event_id');
    RETURN NULL;
END
$$;

CREATE TRIGGER trg_wh_collective_progress_forget
    AFTER DELETE ON wh_dead_letters
    FOR EACH ROW
    WHEN (OLD.source_table = 'wh_perspective_events' AND OLD.perspective_name = '__collective__')
    EXECUTE FUNCTION _wh_collective_progress_forget();
