-- The errors of the failed messages that are still queued. Those that wait for a retry come first.
--
-- No column has the time of a failure. A row has just failed if it still waits for the service's own retry. If an
-- operator has set its schedule, it failed before that.
WITH failed AS (
    SELECT * FROM (
        SELECT w.message_id, w.error, w.destination::text AS receiver, w.attempts AS tries, w.scheduled_for, w.instance_id, w.lease_expiry
        FROM outbox_rows AS w
        WHERE has_failed(w) AND w.processed_at IS NULL AND w.published_at IS NULL
        UNION ALL
        SELECT w.message_id, w.error, NULL, w.attempts, w.scheduled_for, w.instance_id, w.lease_expiry
        FROM inbox_states AS w
        WHERE has_failed(w) AND w.processed_at IS NULL
        UNION ALL
        SELECT w.event_work_id, w.error, w.perspective_name::text, w.tries, w.scheduled_for, w.instance_id, w.lease_expiry
        FROM perspective_rows AS w
        WHERE has_failed(w) AND w.processed_at IS NULL
    ) AS w
    ORDER BY has_retry_wait(w) DESC NULLS LAST
    LIMIT $limit
)
SELECT error_start(f.error) AS error, f.receiver, retry.tries, count(*) AS count,
       max(coalesce(retry.at, least(by_operator.at, f.scheduled_for, now()))) AS latest_at,
       -- Half an hour outlasts a park by the circuit breaker. A park without a record may be of any age.
       count(*) FILTER (
           WHERE retry.at IS NULL AND (by_operator.at IS NOT NULL OR is_due(f))
             AND least(by_operator.at, f.scheduled_for, now()) > now() - interval '30 minutes'
       ) AS untried_count
FROM failed AS f
CROSS JOIN LATERAL (
    SELECT max(o.started_at) AS at
    FROM readable_items AS i
    JOIN readable_operations AS o ON o.operation_id = i.operation_id
    WHERE i.message_id = f.message_id AND keeps_schedule(f.scheduled_for, schedule_after(i))
) AS by_operator
LEFT JOIN LATERAL (SELECT f.scheduled_for AS at, f.tries WHERE has_retry_wait(f) AND by_operator.at IS NULL) AS retry ON true
GROUP BY 1, f.receiver, retry.tries
