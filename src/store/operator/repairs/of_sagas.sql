-- The started and finished repairs of sagas, oldest first.
SELECT r.repair_key, r.saga_id, r.invariant, r.action, r.state, r.outside, r.undone, r.remains, r.why, r.tries, r.started_at,
       r.changed_at, r.operation_id, o.actor
FROM whizbang_operator.repairs AS r
JOIN whizbang_operator.operations AS o ON o.operation_id = r.operation_id
WHERE r.service = $service AND r.saga = $saga AND (r.saga_id = ANY ($saga_ids)
    OR $saga_ids IS NULL AND r.state IN ('started', 'made', 'unknown', 'compensation-failed'))
ORDER BY r.started_at, r.repair_key
