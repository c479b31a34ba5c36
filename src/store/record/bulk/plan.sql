-- needs: whizbang_operator
-- Ends the planning of an operation. Our schema counts its members, makes the digest by which the plan can be known again,
-- and says whether a second person has to approve it.
-- $1 operation  $2 parameters
UPDATE whizbang_operator.operations AS o SET state = 'planned', parameters = $2
WHERE o.operation_id = $1
RETURNING o.matched AS members, o.plan_digest AS digest, o.state = 'awaiting-approval' AS awaits
