-- An operation with its progress and approval.
-- $1 operation
SELECT o.action, o.service, o.state, o.actor, o.database_role, o.reason, o.selection, o.parameters, o.started_at, o.judged, o.ready,
       o.matched, o.done, o.skipped, o.failed, o.pending, o.plan_digest, o.glass_broken_at,
       dated.ran_at, dated.ran_by,
       o.settled_at IS NULL AND whizbang_operator.is_approved(o) IS FALSE AS awaits,
       a.decision, a.actor AS decided_by, a.reason AS decided_why, a.decided_at
FROM whizbang_operator.operations AS o
JOIN dated_operations AS dated ON dated.operation_id = o.operation_id
LEFT JOIN whizbang_operator.approvals AS a ON a.operation_id = o.operation_id
WHERE o.operation_id = $1
