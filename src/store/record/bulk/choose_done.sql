-- needs: whizbang_operator
-- Stores an operation's done items as the members of its undo. They are in reverse order, so that a stream does not run
-- until its head is restored. An ordinal n becomes -1 - n, which shows which item was undone (record/undo/items.sql).
-- $1 operation  $2 the operation to take back  $3 whether its items are named by their message rather than their dead letter
INSERT INTO whizbang_operator.members (operation_id, ordinal, id, source_table, stream_id)
SELECT $1, -1 - i.ordinal, CASE WHEN $3 THEN i.message_id ELSE i.dead_letter_id END, i.source_table, i.stream_id
FROM whizbang_operator.items AS i
WHERE i.operation_id = $2 AND i.result = 'done'
