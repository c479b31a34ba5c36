-- Selects the dead letters that a purge deleted.
SELECT $operation::uuid AS operation_id, row_number() OVER (ORDER BY i.ordinal)::int - 1 AS ordinal,
       i.dead_letter_id AS id, i.source_table, i.message_id, i.stream_id
FROM whizbang_operator.items AS i
WHERE i.operation_id = $purge AND i.result = 'done' AND i.dead_letter_id IS NOT NULL
