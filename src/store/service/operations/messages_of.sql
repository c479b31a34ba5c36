-- needs: whizbang_operator
-- The messages that an operation was about, or that operations know a dead letter of, which may be deleted since.
-- $1 operation or dead letter  $2 limit
SELECT i.message_id AS id
FROM whizbang_operator.items AS i
WHERE (i.operation_id = $1 OR i.dead_letter_id = $1) AND i.message_id IS NOT NULL
ORDER BY i.operation_id, i.ordinal
LIMIT $2
