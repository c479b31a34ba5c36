-- Defines `paused`: the rows that a circuit breaker has parked, and that still have the schedule which it gave them.
, paused AS (
    SELECT p.*, parked.first_end AS first_pause_end, p.scheduled_for <> ALL (parked.ends) AS is_renewed
    FROM (
        SELECT i.source_table, i.message_id, array_agg(schedule_after(i)) AS ends, min(schedule_after(i)) AS first_end
        FROM whizbang_operator.operations AS o
        JOIN whizbang_operator.items AS i ON i.operation_id = o.operation_id
        WHERE o.service = $service AND is_pause(o) AND park_end_of(o) > now() - pause_memory() AND i.result = 'done'
        GROUP BY 1, 2
    ) AS parked
    -- The OFFSET makes the planner look up each row by its key.
    CROSS JOIN LATERAL (
        SELECT * FROM passing AS p
        WHERE p.source_table = wh_table_name(parked.source_table) AND p.message_id = parked.message_id
        OFFSET 0
    ) AS p
    WHERE has_own_wait(p) AND EXISTS (SELECT FROM unnest(parked.ends) AS pause (until) WHERE keeps_schedule(p.scheduled_for, pause.until))
)
