-- Counts a service's operations by action and state, with the results of their items.
SELECT o.action, o.state, count(*) AS operations,
       sum(o.done)::bigint AS done, sum(o.skipped)::bigint AS skipped, sum(o.failed)::bigint AS failed
FROM whizbang_operator.operations AS o
WHERE o.service = $service
GROUP BY o.action, o.state
ORDER BY o.action, o.state
