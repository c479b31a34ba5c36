-- Adds a chunk to its operation's totals, and settles the operation if nothing remains. Run it late, because it locks
-- the operation. Returns no row if the operation has ended.
UPDATE whizbang_operator.operations AS o SET
    chunks = o.chunks + 1, done = o.done + $done, skipped = o.skipped + $skipped, failed = o.failed + $failed,
    pending = o.pending - $done - $skipped - $failed,
    state = CASE WHEN o.pending = $done + $skipped + $failed THEN 'settled' ELSE 'running' END,
    settled_at = CASE WHEN o.pending = $done + $skipped + $failed THEN clock_timestamp() END
WHERE o.operation_id = $operation AND o.state IN ('awaiting-approval', 'planned', 'running')
RETURNING o.done, o.skipped, o.failed, o.pending
