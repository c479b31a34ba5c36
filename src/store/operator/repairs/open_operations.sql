-- The open operations that repair a saga, oldest first.
SELECT o.operation_id, o.action, o.parameters ->> 'saga_id' AS saga_id, o.started_at, o.parameters,
       o.database_role = coalesce($requester::text, session_user) AS is_own,
       o.state = 'running' OR a.used_at IS NOT NULL AS has_begun,
       a.operation_id IS NOT NULL AS has_approver,
       whizbang_operator.is_approved(o) IS FALSE AS awaits
FROM whizbang_operator.operations AS o
LEFT JOIN whizbang_operator.approvals AS a ON a.operation_id = o.operation_id
WHERE o.service = $service AND o.settled_at IS NULL AND is_repair(o)
  AND o.parameters ->> 'saga' = $saga AND o.parameters ->> 'saga_id' = coalesce($saga_id, o.parameters ->> 'saga_id')
ORDER BY o.started_at
