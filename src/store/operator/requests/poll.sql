-- One poll of a runner: renews its heartbeat, ends the requests that are too old, and claims some of the others.
--
-- A running request is orphaned if its runner has stopped, has been silent for 10 seconds, or is this one and no longer
-- works on it. Running it again is safe, because its id is that of its operation.
WITH heartbeat AS (
    INSERT INTO whizbang_operator.runners (runner_id, service, host, environment, seen_at, expected_until, problem)
    SELECT $runner, $service, $host, $environment, now(), now() + make_interval(secs => $lifetime_seconds::int), $problem
    -- Most polls write nothing.
    WHERE NOT EXISTS (
        SELECT FROM whizbang_operator.runners AS r
        WHERE r.runner_id = $runner AND r.seen_at > now() - interval '2 seconds'
          AND r.problem IS NOT DISTINCT FROM $problem::text
    )
    ON CONFLICT (runner_id) DO UPDATE
    SET seen_at = excluded.seen_at, expected_until = excluded.expected_until, problem = excluded.problem
), available AS MATERIALIZED (
    -- The requests that are waiting or orphaned. An orphan is ended instead of resumed after 10 starts, because it may
    -- be what kills the runners, or after 10 minutes, when nobody expects it to go on.
    SELECT q.request_id, q.database_role,
           q.attempts >= 10 OR CASE q.state
               WHEN 'waiting' THEN q.expires_at < now()
               ELSE (r.seen_at > now() - interval '10 minutes') IS NOT TRUE
           END AS must_end
    FROM whizbang_operator.requests AS q
    LEFT JOIN whizbang_operator.runners AS r ON r.runner_id = q.runner_id
    WHERE q.service = $service AND q.state IN ('waiting', 'running') AND q.request_id <> ALL ($running_requests::uuid[])
      AND (q.state = 'waiting' OR q.runner_id = $runner OR is_runner_working(r) IS NOT TRUE)
    FOR NO KEY UPDATE OF q SKIP LOCKED
), ended AS (
    UPDATE whizbang_operator.requests AS q
    SET state = 'expired', command = NULL
    WHERE q.request_id IN (SELECT a.request_id FROM available AS a WHERE a.must_end)
), queued AS (
    -- How many of this runner's slots the requester's role would have with this request. A role gets at most 4, so that
    -- it can't keep the others waiting.
    SELECT a.request_id,
           row_number() OVER (PARTITION BY a.database_role ORDER BY a.request_id) + (
               SELECT count(*) FROM whizbang_operator.requests AS q
               WHERE q.request_id = ANY ($running_requests) AND q.database_role = a.database_role
           ) AS slots_of_role
    FROM available AS a
    WHERE NOT a.must_end
), claimed AS (
    SELECT q.request_id FROM queued AS q WHERE q.slots_of_role <= 4 ORDER BY q.request_id LIMIT $capacity::int
)
UPDATE whizbang_operator.requests AS q
SET state = 'running', runner_id = $runner, runner_role = session_user, attempts = q.attempts + 1
WHERE q.request_id IN (SELECT claimed.request_id FROM claimed)
RETURNING q.request_id, q.operation_id, q.database_role::text, q.attempts, coalesce(q.command, 'null')::text AS command
