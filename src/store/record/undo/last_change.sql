-- An actor's last operation that changed something and was not undone. Runbook steps count as separate changes, while
-- other child operations are undone with their parent. "is_older" means that the actor made a later change, for example
-- one that was already undone, so this may not be the one that the actor has in mind.
-- $1 actor  $2 service  $3 whether this role is a requester
--
-- Requesters can claim any name, so their changes count only for their own role.
SELECT o.operation_id AS id, EXISTS (
           SELECT FROM whizbang_operator.operations AS u
           WHERE u.actor = $1 AND u.service = $2 AND u.action NOT IN ('undo', 'runbook') AND u.done > 0
             AND (u.database_role = session_user OR NOT $3 AND u.selection ->> 'runner' IS NULL) AND u.started_at > o.started_at
       ) AS is_older
FROM whizbang_operator.operations AS o
WHERE o.actor = $1 AND o.service = $2 AND o.done > 0 AND o.action NOT IN ('undo', 'runbook')
  AND (o.database_role = session_user OR NOT $3 AND o.selection ->> 'runner' IS NULL)
  AND coalesce((SELECT whole.action FROM whizbang_operator.operations AS whole WHERE whole.operation_id = o.parent_id), 'runbook')
      = 'runbook'
  AND NOT EXISTS (
      SELECT FROM whizbang_operator.operations AS u
      WHERE u.action = 'undo' AND u.parameters ->> 'operation' = o.operation_id::text
        AND u.done > 0 AND u.settled_at IS NOT NULL
  )
ORDER BY o.started_at DESC, o.operation_id DESC
LIMIT 1
