-- Rows that we parked, that have been due for at least a minute, and that nothing has claimed or rescheduled. A claim
-- may take up to a minute. Parks that ended more than 30 days ago aren't read, because a job makes very many.
WITH parked AS (
    SELECT DISTINCT i.source_table, i.message_id, wait_end_of(i) AS until
    FROM whizbang_operator.operations AS o
    JOIN whizbang_operator.items AS i ON i.operation_id = o.operation_id
    WHERE o.service = $service AND o.action = 'park' AND o.parameters ->> 'until' <> 'infinity'
      AND park_end_of(o) > now() - interval '30 days'
      AND i.result = 'done' AND wait_end_of(i) < now() - interval '1 minute'
), overdue AS (
    SELECT p.message_id, p.until
    FROM parked AS p
    JOIN outbox_rows AS w ON w.message_id = p.message_id
    WHERE p.source_table = 'outbox'
      AND w.scheduled_for = p.until AND w.instance_id IS NULL AND w.processed_at IS NULL
    UNION ALL
    SELECT p.message_id, p.until
    FROM parked AS p
    JOIN inbox_states AS w ON w.message_id = p.message_id
    WHERE p.source_table = 'inbox'
      AND w.scheduled_for = p.until AND w.instance_id IS NULL AND w.processed_at IS NULL
    UNION ALL
    SELECT p.message_id, p.until
    FROM parked AS p
    JOIN perspective_rows AS w ON w.event_work_id = p.message_id
    WHERE p.source_table = 'perspective'
      AND w.scheduled_for = p.until AND w.instance_id IS NULL AND w.processed_at IS NULL
)
SELECT count(*) AS rows, min(o.until) AS until, (array_agg(o.message_id ORDER BY o.until, o.message_id))[1] AS first
FROM overdue AS o
