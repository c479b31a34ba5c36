-- needs: whizbang_operator
-- Claims the next members of an operation, whose dead letters are to be held for it; those that somebody works on are passed over.
-- $1 operation  $2 from this ordinal on  $3 members at the most
SELECT m.ordinal, m.id
FROM whizbang_operator.members AS m
WHERE m.operation_id = $1 AND m.ordinal >= $2
ORDER BY m.ordinal
LIMIT $3
FOR UPDATE SKIP LOCKED
