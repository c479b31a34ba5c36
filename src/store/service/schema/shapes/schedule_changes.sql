-- The changes of the audit log to the schedule of each message in each table. `kind` is null unless a change can have
-- postponed the message. Broker dead letters return to the inbox.
SELECT i.message_id, o.service, place.source_table, o.operation_id, i.ordinal AS item_ordinal,
       o.actor, o.database_role AS role, o.reason,
       CASE
           WHEN o.action = 'retry' THEN 'rescheduled'
           WHEN o.action <> 'park' THEN NULL
           WHEN is_pause(o) THEN 'paused'
           WHEN (SELECT may_hold_messages(parent) FROM whizbang_operator.operations AS parent
                 WHERE parent.operation_id = o.parent_id) THEN 'compensated'
           ELSE 'parked'
       END AS kind,
       own_time(wait_end_of(i)) AS until,
       -- The attempts that our last change has left.
       first_value(coalesce(i.after ->> 'attempts', i.before ->> 'attempts')::int) OVER newest_first AS attempts,
       was.scheduled_for AS scheduled_before, has_failed_bit(was) IS TRUE AS had_failed_bit,
       row_number() OVER newest_first AS recency,
       -- A change stands until a later one brings the row forward, or moves it away or back. Extending it doesn't end it.
       -- A change that leaves the row waiting for someone else lists the parks that it has ended.
       (wait_end_of(i) <= min(coalesce(schedule_after(i), '-infinity')) OVER newest_first) IS TRUE
           AND (jsonb_agg(i.after -> 'ended_parks') FILTER (WHERE i.after ? 'ended_parks') OVER newest_first
                @> jsonb_build_array(jsonb_build_array(o.operation_id))) IS NOT TRUE AS is_standing,
       -- The time that the application had set before our first change (facts §18.8), unless a `retry` has ended it.
       CASE WHEN (min(coalesce(schedule_after(i), '-infinity')) FILTER (WHERE o.action = 'retry') OVER all_changes
                  < last_value(was.scheduled_for) OVER all_changes) IS NOT TRUE
            THEN last_value(CASE WHEN i.source_table = 'outbox' AND NOT has_failed(was) THEN nullif(was.scheduled_for, 'infinity') END)
                     OVER all_changes
       END AS application_schedule,
       -- The time that this change has replaced, if someone had set it with SQL. It is too far ahead for a back-off, and
       -- our previous change didn't set it.
       CASE WHEN (i.source_table <> 'outbox' OR has_failed(was)) AND NOT has_aside_mark(was)
             AND was.scheduled_for > o.started_at + max_retry_wait()
             AND keeps_schedule(was.scheduled_for, lead(schedule_after(i)) OVER newest_first) IS NOT TRUE
            THEN nullif(was.scheduled_for, 'infinity')
       END AS manual_schedule,
       -- The row's tries, if this change has replaced a back-off that the service had set.
       CASE WHEN has_failed(was) AND NOT has_aside_mark(was)
             AND was.scheduled_for BETWEEN o.started_at AND o.started_at + max_retry_wait()
             AND keeps_schedule(was.scheduled_for, lead(schedule_after(i)) OVER newest_first) IS NOT TRUE
            THEN (i.before ->> CASE i.source_table WHEN 'perspective' THEN 'failures' ELSE 'attempts' END)::int
       END AS tries_in_back_off
FROM whizbang_operator.items AS i
JOIN whizbang_operator.operations AS o ON o.operation_id = i.operation_id
CROSS JOIN LATERAL (
    SELECT CASE i.source_table WHEN 'broker' THEN 'inbox' ELSE i.source_table END AS source_table
) AS place
CROSS JOIN LATERAL (
    SELECT own_time((i.before ->> 'scheduled_for')::timestamptz) AS scheduled_for, (i.before ->> 'status')::int AS status,
           i.before ->> 'error' AS error, (i.before ->> 'failure_reason')::int AS failure_reason,
           (i.before ->> 'instance_id')::uuid AS instance_id, (i.before ->> 'lease_expiry')::timestamptz AS lease_expiry
) AS was
WHERE i.result = 'done' AND can_end_park(o) AND NOT was_undone(i)
-- Operations may overlap, and may be applied in a different order than they were planned.
WINDOW newest_first AS (
    PARTITION BY i.message_id, o.service, place.source_table ORDER BY change_time_of(o, i) DESC NULLS FIRST, o.operation_id DESC
), all_changes AS (newest_first ROWS BETWEEN UNBOUNDED PRECEDING AND UNBOUNDED FOLLOWING)
