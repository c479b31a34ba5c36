-- The latest acknowledgement of each of a service's checks, and whether any role has seen its problem clear (see
-- notifications.rs).
SELECT a.*, EXISTS (
           SELECT FROM job_states AS j WHERE j.job = sha256(convert_to('cleared ' || a.operation_id, 'UTF8'))
       ) AS has_cleared
FROM (
    SELECT DISTINCT ON (o.parameters ->> 'check') o.operation_id, o.actor, o.reason, o.parameters
    FROM whizbang_operator.operations AS o
    WHERE o.service = $service AND o.action = 'acknowledge' AND o.state = 'settled'
    ORDER BY o.parameters ->> 'check', o.started_at DESC, o.operation_id DESC
) AS a
