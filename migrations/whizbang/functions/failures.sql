-- How a worker reports that a message failed (facts §3.2).
--
-- Each function takes an array of objects with MessageId, CompletedStatus, Error and Reason or FailureReason. A missing
-- CompletedStatus makes the status NULL and the statement fail, and a missing reason is stored as 0. The wait is 30 seconds
-- times 2 to the power of the attempts, and at most five minutes. Projections count their failures, and wait by those.

-- A failed occurrence of a schedule leaves a run behind, and one that may be delivered at most once is parked for ever.
-- The later rows of the stream that the same holder has leased are released, and get their attempt back.
CREATE FUNCTION process_outbox_failures(p_failures jsonb, p_now timestamptz)
RETURNS void
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
DECLARE
    v_failure jsonb;
    v_row     wh_outbox%ROWTYPE;
BEGIN
    FOR v_failure IN SELECT f.value FROM jsonb_array_elements(p_failures) f LOOP
        SELECT o.* INTO v_row
        FROM wh_outbox o
        WHERE o.message_id = (v_failure ->> 'MessageId')::uuid
        FOR UPDATE;
        CONTINUE WHEN NOT FOUND;

        IF v_row.metadata ->> 'scheduleId' IS NOT NULL THEN
            INSERT INTO wh_schedule_runs (
                schedule_id, occurrence_id, fired_at, status, error_message, instance_id)
            VALUES ((v_row.metadata ->> 'scheduleId')::uuid, v_row.message_id, p_now, 1,
                    v_failure ->> 'Error', v_row.instance_id);
        END IF;

        UPDATE wh_outbox o
        SET status = o.status | (v_failure ->> 'CompletedStatus')::integer | 32768,
            error = v_failure ->> 'Error',
            failure_reason = COALESCE((v_failure ->> 'FailureReason')::integer,
                                      (v_failure ->> 'Reason')::integer, 0),
            scheduled_for = CASE
                WHEN o.metadata ->> 'scheduleId' IS NOT NULL
                 AND o.metadata ->> 'deliveryGuarantee' = '1'
                THEN 'infinity'::timestamptz
                ELSE p_now + interval '30 seconds'
                             * LEAST(power(2, LEAST(o.attempts, 10)), 10)
            END,
            instance_id = NULL,
            lease_expiry = NULL
        WHERE o.message_id = v_row.message_id;

        UPDATE wh_outbox later
        SET instance_id = NULL,
            lease_expiry = NULL,
            attempts = GREATEST(later.attempts - 1, 0)
        WHERE later.stream_id = v_row.stream_id
          AND later.instance_id = v_row.instance_id
          AND later.processed_at IS NULL
          AND (_wh_outbox_place(later), later.message_id)
              > (_wh_outbox_place(v_row), v_row.message_id);
    END LOOP;
END
$$;

CREATE FUNCTION process_inbox_failures(p_failures jsonb, p_now timestamptz)
RETURNS void
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
DECLARE
    v_failure jsonb;
BEGIN
    FOR v_failure IN SELECT f.value FROM jsonb_array_elements(p_failures) f LOOP
        UPDATE wh_inbox_state s
        SET status = s.status | (v_failure ->> 'CompletedStatus')::integer | 32768,
            error = v_failure ->> 'Error',
            failure_reason = COALESCE((v_failure ->> 'FailureReason')::integer,
                                      (v_failure ->> 'Reason')::integer, 0),
            scheduled_for = p_now + interval '30 seconds'
                                    * LEAST(power(2, LEAST(s.attempts, 10)), 10),
            instance_id = NULL,
            lease_expiry = NULL
        WHERE s.message_id = (v_failure ->> 'MessageId')::uuid;
    END LOOP;
END
$$;

-- A report is ignored only if the item is unleased and has failed before. So a late one replaces the schedule of an item
-- that was parked in the meantime.
CREATE FUNCTION process_perspective_event_failures(p_failures jsonb, p_now timestamptz)
RETURNS void
LANGUAGE sql
SET search_path FROM CURRENT
AS $$
    UPDATE wh_perspective_events e
    SET status = e.status | report."CompletedStatus" | 32768,
        error = report."Error",
        failure_reason = COALESCE(report."FailureReason", report."Reason", 0),
        failures = e.failures + 1,
        scheduled_for = p_now + interval '30 seconds' * LEAST(power(2, LEAST(e.failures + 1, 10)), 10),
        instance_id = NULL,
        lease_expiry = NULL
    FROM jsonb_to_recordset(p_failures) AS report (
        "MessageId" uuid, "EventWorkId" uuid, "CompletedStatus" integer, "Error" text,
        "FailureReason" integer, "Reason" integer)
    WHERE e.event_work_id = COALESCE(report."EventWorkId", report."MessageId")
      AND (e.instance_id IS NOT NULL OR e.status & 32768 = 0)
$$;

-- claimed_since is when the row was stored; no column tells when it was claimed.
CREATE FUNCTION find_stuck_outbox_rows(p_max_attempts integer, p_limit integer)
RETURNS TABLE (message_id uuid, message_type text, stream_id uuid, attempts integer,
               claimed_since timestamptz)
LANGUAGE sql STABLE
SET search_path FROM CURRENT
AS $$
    SELECT o.message_id, o.message_type::text, o.stream_id, o.attempts, o.created_at
    FROM wh_outbox o
    WHERE o.processed_at IS NULL AND o.attempts > p_max_attempts
    ORDER BY o.attempts DESC, o.created_at, o.message_id
    LIMIT p_limit
$$;

CREATE FUNCTION find_stuck_inbox_rows(p_max_attempts integer, p_limit integer)
RETURNS TABLE (message_id uuid, message_type text, stream_id uuid, attempts integer,
               claimed_since timestamptz)
LANGUAGE sql STABLE
SET search_path FROM CURRENT
AS $$
    SELECT i.message_id, i.message_type::text, i.stream_id, s.attempts, i.received_at
    FROM wh_inbox_state s
    JOIN wh_inbox i ON i.message_id = s.message_id
    WHERE s.processed_at IS NULL AND s.attempts > p_max_attempts
    ORDER BY s.attempts DESC, i.received_at, i.message_id
    LIMIT p_limit
$$;
