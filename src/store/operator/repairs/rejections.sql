-- The rejections of repairs, newest first. A person who has made the same repair since, or may have, has overruled one.
SELECT o.parameters ->> 'saga_id' AS saga_id, o.parameters ->> 'repair' AS repair,
       o.parameters #>> '{facts,state}' AS state, o.parameters ->> 'version' AS version,
       o.parameters #>> '{facts,amount}' AS amount,
       (SELECT record.body::jsonb #> '{by,saga}' FROM whizbang_operator.audit AS record
        WHERE record.operation_id = o.operation_id ORDER BY record.sequence DESC LIMIT 1) AS when_rejected,
       a.decided_at, coalesce(a.actor, a.database_role) AS actor, a.database_role, a.reason
FROM whizbang_operator.approvals AS a
JOIN whizbang_operator.operations AS o ON o.operation_id = a.operation_id
WHERE a.decision = 'rejected' AND o.service = $service AND is_repair(o)
  AND o.parameters ->> 'saga' = $saga AND o.parameters ->> 'saga_id' = coalesce($saga_id, o.parameters ->> 'saga_id')
  AND NOT EXISTS (
      SELECT FROM whizbang_operator.repairs AS r
      JOIN whizbang_operator.operations AS maker ON maker.operation_id = r.operation_id
      WHERE r.service = o.service AND r.saga = $saga AND r.saga_id = o.parameters ->> 'saga_id'
        AND r.action = o.parameters ->> 'repair'
        AND r.started_at > a.decided_at AND maker.action <> 'reconcile'
        AND may_have_effect(r))
ORDER BY a.decided_at DESC
