-- Claims the next members to reserve, skipping those that another session is working on.
SELECT m.ordinal, m.id
FROM whizbang_operator.members AS m
WHERE m.operation_id = $operation AND m.ordinal >= $from_ordinal
ORDER BY m.ordinal
LIMIT $limit
FOR UPDATE SKIP LOCKED
