-- needs: whizbang_operator
-- Removes and returns all members of an operation that runs in one transaction.
-- $1 operation
DELETE FROM whizbang_operator.members AS m
WHERE m.operation_id = $1
RETURNING m.ordinal, m.id, CASE WHEN m.message_id = m.id THEN m.source_table END AS work_table
