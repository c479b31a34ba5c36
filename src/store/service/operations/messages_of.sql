-- needs: whizbang_operator
-- Finds messages in our record by operation or by dead letter, even if the dead letter has since been deleted.
-- $1 operation or dead letter  $2 limit
SELECT i.message_id AS id
FROM whizbang_operator.items AS i
WHERE (i.operation_id = $1 OR i.dead_letter_id = $1) AND i.message_id IS NOT NULL
ORDER BY i.operation_id, i.ordinal
LIMIT $2
