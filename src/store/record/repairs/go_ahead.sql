-- needs: whizbang_operator
-- Says that the effect is made, in the transaction that makes it, or that a command is about to make it, of which nobody knows
-- then how far it comes; where nobody else took the repair up.
-- $1 key  $2 operation that began it  $3 whether a command makes it
UPDATE whizbang_operator.repairs AS r SET
    state = CASE WHEN $3 THEN 'started' ELSE 'made' END, outside = $3, changed_at = clock_timestamp()
WHERE r.repair_key = $1 AND r.operation_id = $2 AND r.state = 'started'
