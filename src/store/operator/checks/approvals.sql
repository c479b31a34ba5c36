-- A service's operations that await approval, and those that bypassed it within the last day. It also finds the pause
-- that a circuit breaker has requested, and the approved request of any other job, because no job will apply them.
SELECT waiting.count AS waiting, waiting.since, waiting.first AS first_waiting,
       broken.count AS broken, broken.last AS last_broken, broken.actor AS broken_by,
       pause.operation_id AS requested_pause, pause.is_approved IS TRUE AS is_pause_approved,
       (SELECT o.operation_id
        FROM whizbang_operator.operations AS o
        JOIN whizbang_operator.operations AS run ON run.operation_id = o.parent_id AND run.action = 'runbook'
        WHERE o.service = $service AND o.settled_at IS NULL AND o.state = 'planned' AND whizbang_operator.is_approved(o)
          AND NOT is_repair(o) AND NOT is_pause(o) AND '--plan-only' <> ALL (o.argv)
        ORDER BY o.started_at
        LIMIT 1) AS approved_for_job
FROM (
    SELECT count(*), min(o.started_at) AS since, (array_agg(o.operation_id ORDER BY o.started_at))[1] AS first
    FROM whizbang_operator.operations AS o
    WHERE o.service = $service AND o.settled_at IS NULL AND whizbang_operator.is_approved(o) IS FALSE
      AND o.operation_id <> ALL ($outdated_plans)
      -- Nobody should renew the approval of a plan that can no longer run. Its time has passed, or its saga's findings were
      -- closed since, or a job would no longer make its repair.
      AND NOT (
          EXISTS (SELECT FROM whizbang_operator.approvals AS a WHERE a.operation_id = o.operation_id AND a.decision = 'approved')
          AND (o.action = 'park' AND park_end_of(o) <= now() OR is_repair(o) AND (
              SELECT bool_and(f.state = 'closed' OR (
                         o.action = 'reconcile' AND f.probed -> 'silent_probe' = 'null'
                         AND (f.probed ->> 'repair' IS DISTINCT FROM o.parameters ->> 'repair'
                              OR f.probed -> 'is_held_up' = 'true')) IS TRUE)
              FROM whizbang_operator.findings AS f
              WHERE f.service = o.service AND f.saga = o.parameters ->> 'saga' AND f.saga_id = o.parameters ->> 'saga_id'
                AND (f.state = 'open' OR f.changed_at > o.started_at)
          ) IS TRUE)
      )
) AS waiting
CROSS JOIN (
    SELECT count(*), (array_agg(o.operation_id ORDER BY o.glass_broken_at DESC))[1] AS last,
           (array_agg(o.actor ORDER BY o.glass_broken_at DESC))[1] AS actor
    FROM whizbang_operator.operations AS o
    WHERE o.service = $service AND o.glass_broken_at > now() - interval '1 day'
) AS broken
LEFT JOIN (
    SELECT o.operation_id, whizbang_operator.is_approved(o) AS is_approved
    FROM whizbang_operator.operations AS o
    WHERE o.service = $service AND o.settled_at IS NULL AND o.state IN ('awaiting-approval', 'planned')
      AND is_pause(o) AND park_end_of(o) > now() AND whizbang_operator.is_approved(o) IS NOT NULL
    ORDER BY is_approved DESC, o.started_at DESC
    LIMIT 1
) AS pause ON true
