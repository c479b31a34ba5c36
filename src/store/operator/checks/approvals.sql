-- A service's operations that await approval, and those that bypassed it within the last day.
SELECT waiting.count AS waiting, waiting.since, waiting.first AS first_waiting,
       broken.count AS broken, broken.last AS last_broken, broken.actor AS broken_by
FROM (
    SELECT count(*), min(o.started_at) AS since, (array_agg(o.operation_id ORDER BY o.started_at))[1] AS first
    FROM whizbang_operator.operations AS o
    WHERE o.service = $service AND o.settled_at IS NULL AND whizbang_operator.is_approved(o) IS FALSE
) AS waiting
CROSS JOIN (
    SELECT count(*), (array_agg(o.operation_id ORDER BY o.glass_broken_at DESC))[1] AS last,
           (array_agg(o.actor ORDER BY o.glass_broken_at DESC))[1] AS actor
    FROM whizbang_operator.operations AS o
    WHERE o.service = $service AND o.glass_broken_at > now() - interval '1 day'
) AS broken
