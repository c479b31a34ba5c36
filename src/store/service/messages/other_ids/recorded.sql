-- Finds which ids appear as dead letters or messages in this service's operations, with the message of each. The
-- service deletes both once they are finished (facts §6.11).
SELECT named.id, i.message_id AS related, NULL::text AS name
FROM unnest($ids::uuid[]) AS named (id)
CROSS JOIN LATERAL (
    -- OFFSET keeps the planner from beginning with the operations, whose items may be very many.
    SELECT i.operation_id, i.message_id
    FROM whizbang_operator.items AS i
    WHERE (i.dead_letter_id = named.id OR i.message_id = named.id) AND i.message_id IS NOT NULL
    OFFSET 0
) AS i
JOIN whizbang_operator.operations AS o ON o.operation_id = i.operation_id
WHERE o.service = $service
