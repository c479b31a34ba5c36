-- Finds each message's park, if the audit log shows it as the last change to the schedule. Any operation that sets the
-- schedule, or moves the row away or back, ends an earlier park. Undone operations are ignored. Broker dead letters
-- return to the inbox.
SELECT latest.message_id, latest.source_table, latest.operation_id, park.ran_by AS actor, park.reason, park.ran_at AS started_at,
    is_pause(park) IS TRUE AS is_pause,
    (latest.before ->> 'scheduled_for')::timestamptz AS scheduled_before,
    (latest.before ->> 'attempts')::int AS attempts_before,
    schedule_after(latest) AS parked_for
FROM (
    SELECT DISTINCT ON (i.message_id, place.source_table)
        i.message_id, place.source_table, o.operation_id, o.action, i.before, i.after
    FROM whizbang_operator.items AS i
    JOIN whizbang_operator.operations AS o ON o.operation_id = i.operation_id
    CROSS JOIN LATERAL (
        SELECT CASE i.source_table WHEN 'broker' THEN 'inbox' ELSE i.source_table END AS source_table
    ) AS place
    WHERE i.message_id = ANY ($messages) AND i.result = 'done' AND o.service = $service
      AND can_end_park(o)
      AND NOT was_undone(i)
    -- Operations may finish in a different order than they were planned.
    ORDER BY i.message_id, place.source_table, o.settled_at DESC NULLS FIRST, o.operation_id DESC
) AS latest
JOIN dated_operations AS park ON park.operation_id = latest.operation_id
WHERE latest.action = 'park'
