-- An actor's last operation that still has work left.
SELECT o.operation_id AS id
FROM dated_operations AS o
WHERE o.service = $service AND o.state IN ('planned', 'running') AND o.settled_at IS NULL AND o.pending > 0
  AND (was_started_by(o, $actor)
       OR o.applied_by = $actor AND o.applied_by_role = session_user)
ORDER BY o.ran_at DESC, o.operation_id DESC
LIMIT 1
