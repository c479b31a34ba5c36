-- needs: whizbang_operator
-- The latest acknowledgement of each of a service's checks.
-- $1 service
SELECT DISTINCT ON (o.parameters ->> 'check') o.actor, o.reason, o.parameters
FROM whizbang_operator.operations AS o
WHERE o.service = $1 AND o.action = 'acknowledge' AND o.state = 'settled'
ORDER BY o.parameters ->> 'check', o.started_at DESC, o.operation_id DESC
