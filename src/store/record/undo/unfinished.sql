-- An actor's last operation that still has work left.
-- $1 actor  $2 service  $3 whether this role is a requester
SELECT o.operation_id AS id
FROM whizbang_operator.operations AS o
WHERE o.actor = $1 AND o.service = $2 AND o.state IN ('planned', 'running') AND o.settled_at IS NULL AND o.pending > 0
  AND (o.database_role = session_user OR NOT $3 AND o.selection ->> 'runner' IS NULL)
ORDER BY o.started_at DESC, o.operation_id DESC
LIMIT 1
