-- needs: whizbang_operator
-- The operations on a service that wait for an approval, are planned or under way, latest first.
-- $1 service  $2 limit
SELECT o.operation_id, o.action, o.state, o.actor, o.started_at, o.matched, o.done, o.skipped, o.failed, o.pending
FROM whizbang_operator.operations AS o
WHERE o.service = $1 AND o.state IN ('awaiting-approval', 'planned', 'running') AND o.settled_at IS NULL
ORDER BY o.started_at DESC, o.operation_id DESC
LIMIT $2
