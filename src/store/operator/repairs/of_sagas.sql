-- The started and finished repairs of sagas, oldest first.
-- $1 service  $2 kind of saga  $3 saga ids (null: the open repairs of all sagas)
SELECT r.repair_key, r.saga_id, r.invariant, r.action, r.state, r.outside, r.undone, r.remains, r.why, r.tries, r.started_at,
       r.changed_at, r.operation_id, o.actor
FROM whizbang_operator.repairs AS r
JOIN whizbang_operator.operations AS o ON o.operation_id = r.operation_id
WHERE r.service = $1 AND r.saga = $2 AND (r.saga_id = ANY ($3) OR $3 IS NULL AND r.state IN ('started', 'made', 'unknown', 'compensation-failed'))
ORDER BY r.started_at, r.repair_key
