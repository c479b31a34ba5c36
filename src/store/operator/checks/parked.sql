-- The messages that we parked and that are still parked, by each person's last operation.
WITH parked AS (
    SELECT DISTINCT i.source_table, i.message_id, wait_end_of(i) AS until
    FROM whizbang_operator.operations AS o
    JOIN whizbang_operator.items AS i ON i.operation_id = o.operation_id
    WHERE o.service = $service AND o.action = 'park' AND park_end_of(o) > now() - pause_memory() AND i.result = 'done'
      AND (wait_end_of(i) > now() OR is_pause(o))
), still AS (
    SELECT p.source_table, p.message_id, w.scheduled_for FROM parked AS p JOIN outbox_rows AS w ON w.message_id = p.message_id
    WHERE p.source_table = 'outbox' AND keeps_schedule(w.scheduled_for, p.until) AND is_postponed(w)
      AND w.processed_at IS NULL AND NOT has_aside_mark(w)
    UNION
    SELECT p.source_table, p.message_id, w.scheduled_for FROM parked AS p JOIN inbox_states AS w ON w.message_id = p.message_id
    WHERE p.source_table = 'inbox' AND keeps_schedule(w.scheduled_for, p.until) AND is_postponed(w)
      AND w.processed_at IS NULL
    UNION
    SELECT p.source_table, p.message_id, w.scheduled_for FROM parked AS p JOIN perspective_rows AS w ON w.event_work_id = p.message_id
    WHERE p.source_table = 'perspective' AND keeps_schedule(w.scheduled_for, p.until) AND is_postponed(w)
      AND w.processed_at IS NULL AND NOT has_aside_mark(w)
), latest AS (
    SELECT park.operation_id
    FROM still AS s
    CROSS JOIN LATERAL (
        SELECT DISTINCT ON (c.actor, c.role) c.operation_id
        FROM (SELECT * FROM schedule_changes AS c WHERE c.message_id = s.message_id AND c.service = $service OFFSET 0) AS c
        WHERE c.source_table = s.source_table AND c.kind <> 'rescheduled' AND c.is_standing
          AND (c.until > now() OR keeps_schedule(s.scheduled_for, c.until))
        ORDER BY c.actor, c.role, c.recency
    ) AS park
)
SELECT o.operation_id, o.ran_by AS actor, o.reason, o.ran_at AS started_at, counted.count
FROM (SELECT latest.operation_id, count(*) AS count FROM latest GROUP BY latest.operation_id) AS counted
JOIN dated_operations AS o ON o.operation_id = counted.operation_id
ORDER BY o.ran_at DESC
LIMIT $limit
