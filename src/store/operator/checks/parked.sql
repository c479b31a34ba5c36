-- The messages that we parked and that are still parked, by the operation that parked them last.
WITH parked AS (
    SELECT DISTINCT ON (i.source_table, i.message_id)
           o.operation_id, i.source_table, i.message_id, schedule_after(i) AS until
    FROM whizbang_operator.operations AS o
    JOIN whizbang_operator.items AS i ON i.operation_id = o.operation_id
    WHERE o.service = $service AND o.action = 'park' AND park_end_of(o) > now() - pause_memory() AND i.result = 'done'
      AND (schedule_after(i) > now() OR is_pause(o))
    ORDER BY i.source_table, i.message_id, o.settled_at DESC NULLS FIRST
), still AS (
    SELECT p.operation_id FROM parked AS p JOIN outbox_rows AS w ON w.message_id = p.message_id
    WHERE p.source_table = 'outbox' AND keeps_schedule(w.scheduled_for, p.until) AND is_postponed(w)
      AND w.processed_at IS NULL AND NOT has_aside_mark(w)
    UNION ALL
    SELECT p.operation_id FROM parked AS p JOIN inbox_states AS w ON w.message_id = p.message_id
    WHERE p.source_table = 'inbox' AND keeps_schedule(w.scheduled_for, p.until) AND is_postponed(w)
      AND w.processed_at IS NULL
    UNION ALL
    SELECT p.operation_id FROM parked AS p JOIN perspective_rows AS w ON w.event_work_id = p.message_id
    WHERE p.source_table = 'perspective' AND keeps_schedule(w.scheduled_for, p.until) AND is_postponed(w)
      AND w.processed_at IS NULL AND NOT has_aside_mark(w)
)
SELECT o.operation_id, o.ran_by AS actor, o.reason, o.ran_at AS started_at, counted.count
FROM (SELECT still.operation_id, count(*) AS count FROM still GROUP BY still.operation_id) AS counted
JOIN dated_operations AS o ON o.operation_id = counted.operation_id
ORDER BY o.ran_at DESC
LIMIT $limit
