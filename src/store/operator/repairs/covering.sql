-- The compensations that have paid, may have paid or are about to, and that list one of these messages or whose saga
-- has one of these ids or stream ids. The newest comes first.
SELECT r.saga, r.saga_id, r.message_ids, r.state = 'done' AS is_confirmed, may_have_effect(r) AS may_have_effect,
       r.started_at, o.actor
FROM whizbang_operator.repairs AS r
JOIN whizbang_operator.operations AS o ON o.operation_id = r.operation_id
WHERE r.service = $service AND r.action = 'compensate'
  AND (r.message_ids && $message_ids::uuid[] OR r.saga_id = ANY ($streams::uuid[]::text[] || $saga_ids::text[]))
  AND (may_have_effect(r) OR r.state = 'started' AND o.settled_at IS NULL)
ORDER BY r.started_at DESC
