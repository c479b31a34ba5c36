-- One poll of a runner: renews its heartbeat, ends the requests that are too old, and claims some of the others.
--
-- A running request is orphaned if its runner has stopped, has been silent for 10 seconds, or is this one and no longer
-- works on it. Running it again is safe, because its id is that of its operation.
--
-- A requester that can't call cancel_operation abandons the request and sends a cancellation, which needs no slot.
WITH heartbeat AS (
    INSERT INTO whizbang_operator.runners (runner_id, service, host, environment, seen_at, expected_until, problem)
    SELECT $runner, $service, $host, $environment, now(), now() + make_interval(secs => $lifetime_seconds::int),
           $problem
    -- Most polls write nothing.
    WHERE NOT EXISTS (
        SELECT FROM whizbang_operator.runners AS r
        WHERE r.runner_id = $runner AND r.seen_at > now() - interval '2 seconds'
          AND r.problem IS NOT DISTINCT FROM $problem::text)
    ON CONFLICT (runner_id) DO UPDATE SET seen_at = excluded.seen_at, expected_until = excluded.expected_until, problem = excluded.problem
), free AS MATERIALIZED (
    SELECT q.request_id, q.database_role, q.command #>> '{words,0}' = 'operation' AND q.command #>> '{words,1}' = 'cancel' AS is_cancel,
           CASE q.state WHEN 'waiting' THEN q.expires_at < now() OR q.attempts >= 10
                        ELSE q.is_abandoned OR (r.seen_at > now() - interval '10 minutes') IS NOT TRUE OR q.attempts >= 10
           END AS is_over
    FROM whizbang_operator.requests AS q
    LEFT JOIN whizbang_operator.runners AS r ON r.runner_id = q.runner_id
    WHERE q.service = $service AND q.state IN ('waiting', 'running') AND q.request_id <> ALL ($running_requests::uuid[])
      AND (q.state = 'waiting' OR q.runner_id = $runner
           OR (r.seen_at > now() - interval '10 seconds' AND r.expected_until > now()) IS NOT TRUE)
    FOR NO KEY UPDATE OF q SKIP LOCKED
), expired AS (
    UPDATE whizbang_operator.requests AS q SET state = CASE WHEN q.is_abandoned THEN 'cancelled' ELSE 'expired' END, command = NULL
    WHERE q.request_id IN (SELECT free.request_id FROM free WHERE free.is_over)
), queued AS (
    -- One role gets at most four of the slots.
    SELECT free.request_id,
           row_number() OVER (PARTITION BY free.database_role ORDER BY free.request_id)
           + (SELECT count(*) FROM whizbang_operator.requests AS q
              WHERE q.request_id = ANY ($running_requests) AND q.database_role = free.database_role) AS slot
    FROM free
    WHERE NOT free.is_over AND free.is_cancel IS NOT TRUE
)
UPDATE whizbang_operator.requests AS q
SET state = 'running', runner_id = $runner, runner_role = session_user, attempts = q.attempts + 1
WHERE q.request_id IN ((SELECT queued.request_id FROM queued WHERE queued.slot <= 4 ORDER BY 1 LIMIT $capacity::int)
                       UNION ALL SELECT free.request_id FROM free
                       WHERE free.is_cancel AND NOT free.is_over AND $problem IS NULL)
RETURNING q.request_id, q.operation_id, q.database_role::text, q.attempts, coalesce(q.command, 'null')::text AS command
