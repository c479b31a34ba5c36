-- needs: whizbang_operator
-- Approves or rejects a plan.
-- $1 operation  $2 digest of the plan that was looked at  $3 approved or rejected  $4 who decides and why
SELECT whizbang_operator.decide_operation($1, $2, $3, $4) AS sequence
