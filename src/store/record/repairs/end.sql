-- needs: whizbang_operator
-- Records the result of an attempt, unless another session has taken over the repair.
-- $1 key  $2 operation  $3 state  $4 undone  $5 remains  $6 why  $7 the operation that tried it before
UPDATE whizbang_operator.repairs AS r SET
    state = $3, undone = $4, remains = $5, why = $6, changed_at = clock_timestamp(), operation_id = $2
WHERE r.repair_key = $1 AND r.operation_id = $7
