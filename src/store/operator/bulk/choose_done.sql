-- Selects an operation's done items for its undo. They are in reverse order, so that a stream does not run until its
-- head is restored. An ordinal n becomes -1 - n, which shows which item was undone (see undo/items.sql).
SELECT $operation::uuid AS operation_id, -1 - i.ordinal AS ordinal,
       CASE WHEN $by_message THEN i.message_id ELSE i.dead_letter_id END AS id,
       i.source_table, NULL::uuid AS message_id, i.stream_id
FROM whizbang_operator.items AS i
WHERE i.operation_id = $operation_to_undo AND i.result = 'done'
