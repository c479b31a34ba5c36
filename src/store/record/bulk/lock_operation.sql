-- needs: whizbang_operator
-- Locks an operation. Returns no row if it has ended.
-- $1 operation
SELECT o.operation_id
FROM whizbang_operator.operations AS o
WHERE o.operation_id = $1 AND o.state IN ('awaiting-approval', 'planned', 'running')
FOR NO KEY UPDATE
