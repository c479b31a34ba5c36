-- Claims the next members to reserve, skipping those that another session is working on.
-- $1 operation  $2 first ordinal  $3 limit
SELECT m.ordinal, m.id
FROM whizbang_operator.members AS m
WHERE m.operation_id = $1 AND m.ordinal >= $2
ORDER BY m.ordinal
LIMIT $3
FOR UPDATE SKIP LOCKED
