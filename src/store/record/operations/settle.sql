-- needs: whizbang_operator
-- Ends an operation that has no chunks. It is a separate statement because items cannot be added afterwards.
-- $1 operation  $2 state  $3 error  $4 parameters  $5.. totals: matched, done, skipped, failed, pending
UPDATE whizbang_operator.operations AS o SET
    state = $2, settled_at = clock_timestamp(), error = $3, parameters = $4,
    matched = $5, done = $6, skipped = $7, failed = $8, pending = $9
WHERE o.operation_id = $1
