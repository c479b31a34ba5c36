-- Lists this service's operations on some messages and dead letters, including the edit that created a message. It also
-- lists operations that only named them: those that failed entirely or found no row (flags: 1). See other_tables.rs.
SELECT 'operation' AS source, o.operation_id AS id, NULL::uuid AS stream_id, o.action AS name,
       o.ran_at AS started_at, NULL::timestamptz AS ended_at, i.ordinal::bigint AS number, NULL::int AS version,
       (i.message_id IS NULL)::int AS flags, NULL::boolean AS has_body, NULL::int AS status, NULL::int AS count,
       i.message AS error, i.dead_letter_id, ARRAY[i.result, o.ran_by, o.reason, o.ticket] AS words
FROM whizbang_operator.items AS i
JOIN dated_operations AS o ON o.operation_id = i.operation_id
WHERE (i.message_id = ANY ($messages::uuid[]) OR i.dead_letter_id = ANY ($dead_letters)
       OR i.named = ANY (($messages::uuid[] || $dead_letters::uuid[])::text[]) AND i.message_id IS NULL)
  AND o.service = $service
UNION ALL
SELECT 'operation', o.operation_id, NULL, o.action, o.started_at, NULL, i.ordinal, NULL, 0, NULL, NULL, NULL,
       i.message, i.dead_letter_id, ARRAY[i.result, o.actor, o.reason, o.ticket]
FROM whizbang_operator.operations AS o
JOIN whizbang_operator.items AS i ON i.operation_id = o.operation_id
WHERE o.action = 'edit' AND o.parameters ->> 'message_id' = ANY ($messages::uuid[]::text[]) AND o.service = $service
