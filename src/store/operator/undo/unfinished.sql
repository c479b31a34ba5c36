-- An actor's last operation that still has work left.
-- $1 actor  $2 service  $3 whether this role is a requester
SELECT o.operation_id AS id
FROM dated_operations AS o
WHERE o.service = $2 AND o.state IN ('planned', 'running') AND o.settled_at IS NULL AND o.pending > 0
  AND (o.actor = $1 AND (o.database_role = session_user OR NOT $3 AND o.selection ->> 'runner' IS NULL)
       OR o.applied_by = $1 AND o.applied_by_role = session_user)
ORDER BY o.ran_at DESC, o.operation_id DESC
LIMIT 1
