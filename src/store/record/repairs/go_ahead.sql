-- needs: whizbang_operator
-- Marks an SQL repair as made, in the transaction that makes it. A command is marked as about to start, after which its
-- progress is unknown. Does nothing if another session has taken over the repair.
-- $1 key  $2 operation that began it  $3 whether a command makes it
UPDATE whizbang_operator.repairs AS r SET
    state = CASE WHEN $3 THEN 'started' ELSE 'made' END, outside = $3, changed_at = clock_timestamp()
WHERE r.repair_key = $1 AND r.operation_id = $2 AND r.state = 'started'
