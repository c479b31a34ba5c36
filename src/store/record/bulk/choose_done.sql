-- needs: whizbang_operator
-- Makes what an operation did the members of the one that takes it back, the last first: nothing of a stream runs until its
-- head is as it was. By its ordinal, turned round, an item shows that it was taken back (record/undo/items.sql).
-- $1 operation  $2 the operation to take back  $3 whether its items are named by their message rather than their dead letter
INSERT INTO whizbang_operator.members (operation_id, ordinal, id, source_table, stream_id)
SELECT $1, -1 - i.ordinal, CASE WHEN $3 THEN i.message_id ELSE i.dead_letter_id END, i.source_table, i.stream_id
FROM whizbang_operator.items AS i
WHERE i.operation_id = $2 AND i.result = 'done'
