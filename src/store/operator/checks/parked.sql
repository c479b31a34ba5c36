-- The messages that we parked and that are still parked, by the last operation whose park has their time.
WITH parked AS (
    SELECT o.operation_id, o.settled_at, i.source_table, i.message_id, wait_end_of(i) AS until
    FROM whizbang_operator.operations AS o
    JOIN whizbang_operator.items AS i ON i.operation_id = o.operation_id
    WHERE o.service = $service AND o.action = 'park' AND park_end_of(o) > now() - pause_memory() AND i.result = 'done'
      AND (wait_end_of(i) > now() OR is_pause(o))
), still AS (
    SELECT p.* FROM parked AS p JOIN outbox_rows AS w ON w.message_id = p.message_id
    WHERE p.source_table = 'outbox' AND keeps_schedule(w.scheduled_for, p.until) AND is_postponed(w)
      AND w.processed_at IS NULL AND NOT has_aside_mark(w)
    UNION ALL
    SELECT p.* FROM parked AS p JOIN inbox_states AS w ON w.message_id = p.message_id
    WHERE p.source_table = 'inbox' AND keeps_schedule(w.scheduled_for, p.until) AND is_postponed(w)
      AND w.processed_at IS NULL
    UNION ALL
    SELECT p.* FROM parked AS p JOIN perspective_rows AS w ON w.event_work_id = p.message_id
    WHERE p.source_table = 'perspective' AND keeps_schedule(w.scheduled_for, p.until) AND is_postponed(w)
      AND w.processed_at IS NULL AND NOT has_aside_mark(w)
), latest AS (
    SELECT DISTINCT ON (s.source_table, s.message_id) s.operation_id
    FROM still AS s
    -- A row stays parked after one of several parks has ended.
    WHERE (
        SELECT true FROM whizbang_operator.items AS later
        WHERE later.message_id = s.message_id
          AND (later.after -> 'ended_parks' ? s.operation_id::text AND NOT was_undone(later)
               OR later.operation_id = s.operation_id AND was_undone(later))
        LIMIT 1
    ) IS NULL
    ORDER BY s.source_table, s.message_id, s.settled_at DESC NULLS FIRST
)
SELECT o.operation_id, o.ran_by AS actor, o.reason, o.ran_at AS started_at, counted.count
FROM (SELECT latest.operation_id, count(*) AS count FROM latest GROUP BY latest.operation_id) AS counted
JOIN dated_operations AS o ON o.operation_id = counted.operation_id
ORDER BY o.ran_at DESC
LIMIT $limit
