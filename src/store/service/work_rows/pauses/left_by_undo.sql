-- The types that have both messages that $operation has paused, and messages that wait for another pause.
SELECT p.source_table, queued_type_of(p) AS type
FROM paused AS p
LEFT JOIN LATERAL (SELECT * FROM whizbang_operator.items AS i WHERE i.message_id = p.message_id OFFSET 0) AS i
    ON i.operation_id = $operation AND i.result = 'done'
GROUP BY 1, 2
HAVING count(i.message_id) > 0 AND bool_or(keeps_schedule(p.scheduled_for, schedule_after(i)) IS NOT TRUE)
