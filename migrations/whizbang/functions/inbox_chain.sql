-- The inbox chain, which stores received events before they run (facts §4). The library's claim_work calls it.

-- The received events that wait to be stored.
CREATE FUNCTION _wh_unstored_events()
RETURNS TABLE (message_id uuid, stream_id uuid, received_at timestamptz, origin uuid, sequence bigint,
               instance_id uuid, lease_expiry timestamptz)
LANGUAGE sql STABLE
SET search_path FROM CURRENT
AS $$
    SELECT s.message_id, s.stream_id, s.received_at, i.source_service_id,
           COALESCE(NULLIF(i.source_commit_sequence, 0), 9223372036854775807), s.instance_id, s.lease_expiry
    FROM wh_inbox_state s
    JOIN wh_inbox i ON i.message_id = s.message_id
    WHERE s.is_event AND s.stream_id IS NOT NULL AND s.processed_at IS NULL AND s.chain_emitted_at IS NULL
      AND NOT EXISTS (SELECT FROM wh_event_store e WHERE e.event_id = s.message_id)
$$;

-- Stores one event, and returns whether its stream accepted it. A refused event gets a dead letter, and its row stays
-- until the next maintenance.
CREATE FUNCTION _wh_store_received_event(p_message_id uuid, p_now timestamptz)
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
    RETURN true;
END
$$;

-- Stores the events that the instance holds, and returns their number.
--
-- The sender's sequence orders only those events. One that the instance doesn't hold keeps them waiting only if it
-- arrived before them, so an event that returns with a new arrival time is overtaken.
CREATE FUNCTION _emit_event_store_chain_for_inbox(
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
        WITH unstored AS MATERIALIZED (
            SELECT u.*, (u.instance_id = p_instance_id AND u.lease_expiry > p_now) IS TRUE AS is_held
            FROM _wh_unstored_events() u
        ), held AS (
            SELECT u.*, min(u.received_at) OVER (PARTITION BY u.stream_id, u.origin) AS origin_arrived_at,
                   EXISTS (
                       SELECT FROM unstored other
                       WHERE other.stream_id = u.stream_id AND NOT other.is_held
                         AND (other.received_at, other.origin, other.sequence, other.message_id)
                             < (u.received_at, u.origin, u.sequence, u.message_id)) AS is_blocked
            FROM unstored u
            WHERE u.is_held
        )
        SELECT h.message_id,
               bool_or(h.is_blocked) OVER (
                   PARTITION BY h.stream_id ORDER BY h.origin_arrived_at, h.origin, h.sequence, h.message_id) AS must_wait
        FROM held h
        ORDER BY h.stream_id, h.origin_arrived_at, h.origin, h.sequence, h.message_id
    LOOP
        IF v_event.must_wait THEN
            -- The event keeps its lease, and gets its attempt back.
            UPDATE wh_inbox_state s
            SET failure_reason = 30, error = 'waiting for the stream head', attempts = GREATEST(s.attempts - 1, 0)
            WHERE s.message_id = v_event.message_id;
        ELSIF _wh_store_received_event(v_event.message_id, p_now) THEN
            v_stored := v_stored + 1;
        END IF;
    END LOOP;
    RETURN v_stored;
END
$$;
