-- needs: whizbang_operator
-- Ends a try that did nothing: one that was cut off before its effect, or that this operation began and did not make.
-- $1 key  $2 operation  $3 how far the repair is without it  $4 why it is not made
UPDATE whizbang_operator.repairs AS r SET state = $3, why = $4, changed_at = clock_timestamp()
WHERE r.repair_key = $1 AND r.state = 'started' AND (NOT r.outside OR r.operation_id = $2)
