-- needs: whizbang_operator
-- The last operation of an actor that changed something and was not taken back. The steps of a runbook are changes of their own;
-- what else is part of another operation is taken back with that.
-- "is_older": the actor has changed something since, which is taken back already, so that this is not the change that one thinks of.
-- $1 actor  $2 service
SELECT o.operation_id AS id, EXISTS (
           SELECT FROM whizbang_operator.operations AS u
           WHERE u.actor = $1 AND u.service = $2 AND u.action NOT IN ('undo', 'runbook') AND u.done > 0
             AND u.started_at > o.started_at
       ) AS is_older
FROM whizbang_operator.operations AS o
WHERE o.actor = $1 AND o.service = $2 AND o.done > 0 AND o.action NOT IN ('undo', 'runbook')
  AND coalesce((SELECT whole.action FROM whizbang_operator.operations AS whole WHERE whole.operation_id = o.parent_id), 'runbook')
      = 'runbook'
  AND NOT EXISTS (
      SELECT FROM whizbang_operator.operations AS u
      WHERE u.action = 'undo' AND u.parameters ->> 'operation' = o.operation_id::text
        AND u.done > 0 AND u.settled_at IS NOT NULL
  )
ORDER BY o.started_at DESC, o.operation_id DESC
LIMIT 1
