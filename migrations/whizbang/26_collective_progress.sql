-- The progress of collective events, and the triggers that keep it in step with their dead letters (facts section 1.16).

CREATE TABLE wh_collective_apply_progress (
    event_id   uuid        NOT NULL,
    entry_key  text        NOT NULL,
    through_id uuid,
    completed  boolean     NOT NULL DEFAULT false,
    abandoned  boolean     NOT NULL DEFAULT false,
    applied_at timestamptz NOT NULL,
    PRIMARY KEY (event_id, entry_key)
);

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

-- An upgrade locks the dead letters first, as a replay does, so that the two can't deadlock.
DROP TRIGGER trg_wh_dead_letters_settle_superseded_recovery ON wh_dead_letters;
CREATE TRIGGER trg_wh_dead_letters_settle_superseded_recovery
    AFTER INSERT ON wh_dead_letters
    FOR EACH ROW WHEN (NEW.source_table <> 'broker')
    EXECUTE FUNCTION _wh_settle_superseded_recovery();

CREATE TRIGGER trg_wh_collective_progress_abandon
    AFTER INSERT ON wh_dead_letters
    FOR EACH ROW
    WHEN (NEW.source_table = 'wh_perspective_events' AND NEW.perspective_name = '__collective__')
    EXECUTE FUNCTION _wh_collective_progress_abandon();

CREATE TRIGGER trg_wh_collective_progress_recovered
    AFTER UPDATE OF recovered_at ON wh_dead_letters
    FOR EACH ROW
    WHEN (NEW.source_table = 'wh_perspective_events' AND NEW.perspective_name = '__collective__'
          AND OLD.recovered_at IS NULL AND NEW.recovered_at IS NOT NULL)
    EXECUTE FUNCTION _wh_collective_progress_recovered();

CREATE TRIGGER trg_wh_collective_progress_forget
    AFTER DELETE ON wh_dead_letters
    FOR EACH ROW
    WHEN (OLD.source_table = 'wh_perspective_events' AND OLD.perspective_name = '__collective__')
    EXECUTE FUNCTION _wh_collective_progress_forget();
