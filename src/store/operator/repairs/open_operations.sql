-- The open operations that repair a saga, oldest first.
-- $1 service  $2 kind of saga  $3 saga id  $4 the role that is asking (null: the session's)
SELECT o.operation_id, o.action, o.started_at, o.parameters, o.database_role = coalesce($4::text, session_user) AS is_own,
       o.state = 'running' OR a.used_at IS NOT NULL AS has_begun,
       a.operation_id IS NOT NULL AS has_approver,
       whizbang_operator.is_approved(o) IS FALSE AS awaits
FROM whizbang_operator.operations AS o
LEFT JOIN whizbang_operator.approvals AS a ON a.operation_id = o.operation_id
WHERE o.service = $1 AND o.settled_at IS NULL AND o.action IN ('compensate', 'complete', 'reconcile')
  AND o.parameters ->> 'saga' = $2 AND o.parameters ->> 'saga_id' = $3
ORDER BY o.started_at
