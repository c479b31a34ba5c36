-- needs: whizbang_operator
-- Finishes planning an operation. Our schema counts the members, computes the plan's digest and decides whether it
-- needs approval.
-- $1 operation  $2 parameters
UPDATE whizbang_operator.operations AS o SET state = 'planned', parameters = $2
WHERE o.operation_id = $1
RETURNING o.matched AS members, o.plan_digest AS digest, o.state = 'awaiting-approval' AS awaits
