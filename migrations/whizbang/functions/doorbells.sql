-- How instances are rung (facts §5). A ring is queued, and sent by whoever calls ring_doorbells next.

-- Sends queued rings, the oldest first; gives their number. The service calls it after each of its own statements until
-- it answers 0.
CREATE FUNCTION ring_doorbells(p_max integer DEFAULT 1000)
RETURNS integer
LANGUAGE sql
SET search_path FROM CURRENT
AS $$
    WITH sent AS (
        DELETE FROM wh_doorbell_queue q
        WHERE q.id IN (SELECT d.id FROM wh_doorbell_queue d
                       ORDER BY d.id LIMIT p_max FOR UPDATE SKIP LOCKED)
        RETURNING q.channel, q.payload
    )
    SELECT count(pg_notify(sent.channel, sent.payload))::integer FROM sent
$$;

-- Leaves out a ring to an instance that found work of this kind within the window
-- (seconds; NULL takes the setting).
CREATE FUNCTION _notify_debounced(
    p_instance_id uuid, p_kind text, p_payload text, p_window integer)
RETURNS void
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
DECLARE
    v_window interval := make_interval(secs => COALESCE(
        p_window,
        (SELECT s.setting_value::integer FROM wh_settings s
         WHERE s.setting_key = 'notify_debounce_seconds'),
        7));
BEGIN
    IF NOT EXISTS (
        SELECT FROM wh_notify_state n
        WHERE n.instance_id = p_instance_id
          AND n.payload_kind = p_kind
          AND n.last_work_at > now() - v_window)
    THEN
        INSERT INTO wh_doorbell_queue (channel, payload)
        VALUES ('wh_work_i_' || p_instance_id, p_payload);
    END IF;
END
$$;

-- Rings each owner of the streams once. A stream that nobody owns rings the live instance whose rank its partition
-- falls to, and a NULL stream rings nobody.
CREATE FUNCTION notify_instance_owners_with_payload(
    p_kind text, p_payload text, p_stream_ids uuid[])
RETURNS void
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
BEGIN
    PERFORM _notify_debounced(target.instance_id, p_kind, p_payload, NULL)
    FROM (
        WITH live AS (
            SELECT i.instance_id,
                   row_number() OVER (ORDER BY i.instance_id) - 1 AS place,
                   count(*) OVER () AS total
            FROM wh_live_instances i
        )
        SELECT DISTINCT COALESCE(a.assigned_instance_id, live.instance_id) AS instance_id
        FROM unnest(p_stream_ids) AS asked (stream_id)
        LEFT JOIN wh_active_streams a ON a.stream_id = asked.stream_id
        LEFT JOIN live
            ON a.assigned_instance_id IS NULL
           AND COALESCE(a.partition_number, compute_partition(asked.stream_id)) % live.total
               = live.place
        WHERE asked.stream_id IS NOT NULL
    ) target
    WHERE target.instance_id IS NOT NULL;
END
$$;

-- Rings the owners for one kind of work. Any other payload goes through notify_instance_owners_with_payload.
CREATE FUNCTION notify_instance_owners(p_payload text, p_stream_ids uuid[])
RETURNS void
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
BEGIN
    IF p_payload IS NULL
       OR p_payload NOT IN ('outbox', 'inbox', 'perspective', 'schedule') THEN
        RAISE EXCEPTION 'notify_instance_owners: % is no doorbell', p_payload
            USING ERRCODE = 'invalid_parameter_value';
    END IF;
    PERFORM notify_instance_owners_with_payload(p_payload, p_payload, p_stream_ids);
END
$$;
