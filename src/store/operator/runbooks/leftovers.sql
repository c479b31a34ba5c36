-- The open operations that runs of a runbook have left behind: first those of their steps, and then the runs
-- themselves. A plan that was only stored or that involves an approver is left out, and so is one that somebody has
-- resumed since the run ended. A repair has its own way to end.
SELECT o.operation_id, o.action
FROM whizbang_operator.operations AS o
JOIN whizbang_operator.operations AS run ON run.operation_id = coalesce(o.parent_id, o.operation_id)
WHERE o.settled_at IS NULL AND o.state = 'running' AND NOT is_repair(o)
  AND run.action = 'runbook' AND run.service = $service AND run.selection ->> 'runbook' = $runbook
  AND ($run::uuid IS NULL OR run.operation_id = $run)
  AND NOT EXISTS (SELECT FROM whizbang_operator.approvals AS a WHERE a.operation_id = o.operation_id)
  AND NOT EXISTS (SELECT FROM whizbang_operator.audit AS a WHERE a.operation_id = o.operation_id AND a.recorded_at > run.settled_at)
  -- A run that was killed has no end, so a resumption shows only by who makes it, or by a chunk or a pause in progress.
  AND ($run IS NOT NULL OR NOT EXISTS (SELECT FROM operation_waits AS w WHERE w.operation_id = o.operation_id)
      AND NOT EXISTS (
          SELECT FROM plan_applications AS a
          WHERE a.operation_id = o.operation_id AND (a.actor, a.database_role) <> (o.actor, o.database_role))
      AND NOT has_running_chunk(o))
ORDER BY o.action = 'runbook', o.started_at
