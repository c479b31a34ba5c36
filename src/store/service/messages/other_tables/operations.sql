-- Lists this service's operations on some messages and dead letters, including the edit that created a message. It also
-- lists operations that only named them: those that failed entirely or found no row.
SELECT o.operation_id, i.ordinal::bigint, o.action, i.result, i.message, o.ran_by AS actor, o.reason, o.ticket,
       o.ran_at AS started_at, i.dead_letter_id, i.message_id IS NULL AS was_only_requested
FROM whizbang_operator.items AS i
JOIN dated_operations AS o ON o.operation_id = i.operation_id
WHERE (i.message_id = ANY ($messages::uuid[]) OR i.dead_letter_id = ANY ($dead_letters)
       OR i.named = ANY (($messages::uuid[] || $dead_letters::uuid[])::text[]) AND i.message_id IS NULL)
  AND o.service = $service
UNION ALL
SELECT o.operation_id, i.ordinal, o.action, i.result, i.message, o.actor, o.reason, o.ticket,
       o.started_at, i.dead_letter_id, false
FROM whizbang_operator.operations AS o
JOIN whizbang_operator.items AS i ON i.operation_id = o.operation_id
WHERE o.action = 'edit' AND o.parameters ->> 'message_id' = ANY ($messages::uuid[]::text[]) AND o.service = $service
