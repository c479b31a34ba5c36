-- An operation with its progress and approval.
SELECT o.action, o.service, o.state, o.actor, o.database_role, o.reason, o.selection, o.parameters, o.started_at, o.judged, o.ready,
       o.matched, o.done, o.skipped, o.failed, o.pending, o.plan_digest, o.glass_broken_at,
       dated.ran_at, dated.ran_by, w.wait,
       (SELECT r.resumers FROM operation_resumers AS r WHERE r.operation_id = $operation) AS resumers,
       EXISTS (SELECT FROM busy_operations AS b WHERE b.operation_id = $operation) AS is_busy,
       o.settled_at IS NULL AND whizbang_operator.is_approved(o) IS FALSE AS awaits,
       a.decision, a.actor AS decided_by, a.database_role AS decided_by_role, a.reason AS decided_why, a.decided_at,
       cancellation.body #>> '{by,actor}' AS cancelled_by, cancellation.body #>> '{by,database_role}' AS cancelled_by_role,
       cancellation.body #>> '{by,reason}' AS cancelled_why
FROM whizbang_operator.operations AS o
JOIN dated_operations AS dated ON dated.operation_id = o.operation_id
LEFT JOIN whizbang_operator.approvals AS a ON a.operation_id = o.operation_id
LEFT JOIN operation_waits AS w ON w.operation_id = o.operation_id
LEFT JOIN LATERAL (
    SELECT record.body::jsonb AS body FROM whizbang_operator.audit AS record
    WHERE record.operation_id = o.operation_id AND o.state = 'cancelled' AND a.decision IS DISTINCT FROM 'rejected'
    ORDER BY record.sequence DESC LIMIT 1
) AS cancellation ON true
WHERE o.operation_id = $operation
