-- Completions leave evidence that a message ran (facts section 1.18).

-- A service adds partitions for ranges of ids. Here the default partition holds them all.
CREATE TABLE wh_receptor_handled (
    event_id uuid NOT NULL,
    CONSTRAINT pk_receptor_handled PRIMARY KEY (event_id)
) PARTITION BY RANGE (event_id);

CREATE TABLE wh_receptor_handled_default PARTITION OF wh_receptor_handled DEFAULT;

CREATE TABLE wh_receptor_handled_coverage (
    id          smallint    NOT NULL DEFAULT 1 CHECK (id = 1),
    covers_from timestamptz NOT NULL,
    CONSTRAINT pk_receptor_handled_coverage PRIMARY KEY (id)
);

INSERT INTO wh_receptor_handled_coverage (covers_from) VALUES (now());

ALTER TABLE wh_perspective_applied ALTER COLUMN stream_id SET NOT NULL;
CREATE INDEX idx_wh_perspective_applied_applied_at ON wh_perspective_applied (applied_at);

-- Always returns one row. covers_from is NULL if nothing is covered.
CREATE FUNCTION wh_receptor_handled_lookup(p_event_ids uuid[])
RETURNS TABLE (covers_from timestamptz, handled_ids uuid[])
LANGUAGE sql STABLE
SET search_path FROM CURRENT
AS $$
    SELECT (SELECT c.covers_from FROM wh_receptor_handled_coverage c),
           ARRAY(SELECT h.event_id FROM wh_receptor_handled h WHERE h.event_id = ANY (p_event_ids))
$$;

-- Records events that have a UUIDv7 and are reported as processed (bit 2). A report without Status counts as processed.
CREATE OR REPLACE FUNCTION process_inbox_completions(
    p_completions jsonb, p_now timestamptz, p_debug_mode boolean DEFAULT false)
RETURNS TABLE (message_id uuid, stream_id uuid, was_deleted boolean)
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
#variable_conflict use_column
DECLARE
    v_ids uuid[] := ARRAY(SELECT (c.value ->> 'MessageId')::uuid FROM jsonb_array_elements(p_completions) c);
BEGIN
    RETURN QUERY
    SELECT s.message_id, s.stream_id, NOT p_debug_mode
    FROM wh_inbox_state s
    WHERE s.message_id = ANY (v_ids) AND s.processed_at IS NULL;

    PERFORM _wh_settle_recovered_dead_letter(s.recovered_from_dead_letter_id, true, p_now)
    FROM wh_inbox_state s
    WHERE s.message_id = ANY (v_ids) AND s.processed_at IS NULL;

    INSERT INTO wh_receptor_handled (event_id)
    SELECT s.message_id
    FROM jsonb_to_recordset(p_completions) AS c ("MessageId" uuid, "Status" integer)
    JOIN wh_inbox_state s ON s.message_id = c."MessageId"
    WHERE s.message_id = ANY (v_ids) AND s.processed_at IS NULL AND s.is_event
      AND COALESCE(c."Status", 2) & 2 <> 0
      AND substr(s.message_id::text, 15, 1) = '7'
    ON CONFLICT DO NOTHING;

    IF p_debug_mode THEN
        UPDATE wh_inbox_state s
        SET processed_at = p_now, instance_id = NULL, lease_expiry = NULL
        WHERE s.message_id = ANY (v_ids) AND s.processed_at IS NULL;
    ELSE
        DELETE FROM wh_inbox i WHERE i.message_id = ANY (v_ids);
    END IF;
END
$$;

-- Records each item, and deletes the records that are older than an hour.
CREATE OR REPLACE FUNCTION process_perspective_event_completions(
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
