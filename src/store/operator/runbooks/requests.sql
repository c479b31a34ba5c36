-- The plans that steps of a runbook have left waiting for an approver, or for someone to apply them, the newest first.
-- One that a step only stores is meant to wait, and a repair has its own way to end.
SELECT o.operation_id, o.action, o.argv, o.action = 'park' AND park_end_of(o) <= now() AS has_lapsed,
       whizbang_operator.needs_approval(o.action, o.environment, o.matched)
           OR whizbang_operator.needs_approval(o.action, o.selection ->> 'environment', o.matched) AS needs_approval,
       o.state = 'planned' AS is_approved
FROM whizbang_operator.operations AS o
JOIN whizbang_operator.operations AS run ON run.operation_id = o.parent_id
WHERE o.service = $service AND o.settled_at IS NULL
  AND o.state IN ('awaiting-approval', 'planned') AND whizbang_operator.is_approved(o) IS NOT NULL
  AND NOT is_repair(o) AND '--plan-only' <> ALL (o.argv) AND o.database_role = session_user
  AND run.action = 'runbook' AND run.selection ->> 'runbook' = $runbook
ORDER BY o.started_at DESC
