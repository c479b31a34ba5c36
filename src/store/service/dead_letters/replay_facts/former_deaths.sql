-- Reads from our before-images the dead letters that we replayed. The service may since have deleted them (facts
-- §6.11).
SELECT i.message_id, i.before ->> 'source_table' AS source_table, i.before ->> 'generation' AS generation,
       error_start(i.before ->> 'error_text') AS error_text,
       i.dead_letter_id, (i.before ->> 'attempts_when_dlq')::int AS attempts,
       NOT EXISTS (SELECT FROM wh_dead_letters AS d WHERE d.dead_letter_id = i.dead_letter_id) AS is_deleted
FROM unnest($messages::uuid[]) AS asked (message_id)
CROSS JOIN LATERAL (
    -- OFFSET keeps the planner from reading all items, or those of all replays, which may be very many.
    SELECT i.operation_id, i.message_id, i.dead_letter_id, i.before
    FROM whizbang_operator.items AS i
    WHERE i.message_id = asked.message_id AND i.result = 'done'
    OFFSET 0
) AS i
JOIN whizbang_operator.operations AS o ON o.operation_id = i.operation_id
WHERE o.action = 'replay' AND o.service = $service
