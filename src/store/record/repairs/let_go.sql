-- needs: whizbang_operator
-- Ends an attempt that had no effect, because it was interrupted early or this operation abandoned it.
-- $1 key  $2 operation  $3 the state to leave the repair in  $4 reason
UPDATE whizbang_operator.repairs AS r SET state = $3, why = $4, changed_at = clock_timestamp()
WHERE r.repair_key = $1 AND r.state = 'started' AND (NOT r.outside OR r.operation_id = $2)
