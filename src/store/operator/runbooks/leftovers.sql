-- The open operations that runs of a runbook have left behind: first those of their steps, and then the runs themselves.
-- A plan that was only stored or that involves an approver is left out, and so is one that somebody has resumed since the run
-- ended. A repair has its own way to end.
-- $1 service  $2 name of the runbook  $3 the run (null: all)
SELECT o.operation_id, o.action
FROM whizbang_operator.operations AS o
JOIN whizbang_operator.operations AS run ON run.operation_id = coalesce(o.parent_id, o.operation_id)
WHERE o.settled_at IS NULL AND o.state = 'running' AND o.action NOT IN ('compensate', 'complete', 'reconcile')
  AND run.action = 'runbook' AND run.service = $1 AND run.selection ->> 'runbook' = $2 AND ($3::uuid IS NULL OR run.operation_id = $3)
  AND NOT EXISTS (SELECT FROM whizbang_operator.approvals AS a WHERE a.operation_id = o.operation_id)
  AND NOT EXISTS (SELECT FROM whizbang_operator.audit AS a WHERE a.operation_id = o.operation_id AND a.recorded_at > run.settled_at)
ORDER BY o.action = 'runbook', o.started_at
