-- Defines `paused`: the rows that a circuit breaker has parked, and that still have the schedule which it gave them.
, paused AS (
    SELECT p.*
    FROM (
        SELECT DISTINCT i.source_table, i.message_id, schedule_after(i) AS until
        FROM whizbang_operator.operations AS o
        JOIN whizbang_operator.items AS i ON i.operation_id = o.operation_id
        WHERE o.service = $service AND is_pause(o) AND park_end_of(o) > now() AND i.result = 'done'
    ) AS parked
    -- The OFFSET makes the planner look up each row by its key.
    CROSS JOIN LATERAL (
        SELECT * FROM passing AS p
        WHERE p.source_table = wh_table_name(parked.source_table) AND p.message_id = parked.message_id
        OFFSET 0
    ) AS p
    WHERE p.scheduled_for = parked.until AND has_own_wait(p)
)
