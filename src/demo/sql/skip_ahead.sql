-- Ends the waits that would end by themselves within the hour: the backoff of failed rows, leases, and the grouping of
-- digests. A row that an operator has parked or scheduled keeps its time. Returns the number of rows that can now run.
WITH postponed AS (
    SELECT i.message_id FROM whizbang_operator.items AS i JOIN whizbang_operator.operations AS o USING (operation_id)
    WHERE o.action IN ('park', 'retry') AND i.result = 'done' AND i.message_id IS NOT NULL
      AND isfinite((i.after ->> 'scheduled_for')::timestamptz) AND (i.after ->> 'scheduled_for')::timestamptz > now()
), soon (period) AS (
    SELECT tstzrange(now(), now() + interval '1 hour', '()')
), outbox AS (
    UPDATE wh_outbox
    SET scheduled_for = CASE WHEN scheduled_for <@ period THEN now() ELSE scheduled_for END,
        lease_expiry = CASE WHEN lease_expiry <@ period THEN now() ELSE lease_expiry END, coalesce_group = NULL
    FROM soon
    WHERE (scheduled_for <@ period OR lease_expiry <@ period OR coalesce_group IS NOT NULL) AND message_id NOT IN (TABLE postponed)
    RETURNING 1
), inbox AS (
    UPDATE wh_inbox_state
    SET scheduled_for = CASE WHEN scheduled_for <@ period THEN now() ELSE scheduled_for END,
        lease_expiry = CASE WHEN lease_expiry <@ period THEN now() ELSE lease_expiry END
    FROM soon
    WHERE (scheduled_for <@ period OR lease_expiry <@ period) AND message_id NOT IN (TABLE postponed)
    RETURNING 1
), projections AS (
    UPDATE wh_perspective_events
    SET scheduled_for = CASE WHEN scheduled_for <@ period THEN now() ELSE scheduled_for END,
        lease_expiry = CASE WHEN lease_expiry <@ period THEN now() ELSE lease_expiry END
    FROM soon
    WHERE (scheduled_for <@ period OR lease_expiry <@ period) AND event_work_id NOT IN (TABLE postponed)
    RETURNING 1
)
SELECT count(*) FROM (TABLE outbox UNION ALL TABLE inbox UNION ALL TABLE projections) AS due
