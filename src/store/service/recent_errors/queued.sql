-- The errors of the failed messages that are still queued. Those that wait for a retry come first.
--
-- No column has the time of a failure. A row has just failed if it still waits for the service's own retry. If an
-- operator has set its schedule, it failed before that.
WITH failed AS (
    SELECT * FROM (
        SELECT w.message_id, w.error, w.scheduled_for, w.instance_id, w.lease_expiry
        FROM outbox_rows AS w
        WHERE has_failed(w) AND w.processed_at IS NULL AND w.published_at IS NULL
        UNION ALL
        SELECT w.message_id, w.error, w.scheduled_for, w.instance_id, w.lease_expiry
        FROM inbox_states AS w
        WHERE has_failed(w) AND w.processed_at IS NULL
        UNION ALL
        SELECT w.event_work_id, w.error, w.scheduled_for, w.instance_id, w.lease_expiry
        FROM perspective_rows AS w
        WHERE has_failed(w) AND w.processed_at IS NULL
    ) AS w
    ORDER BY has_retry_wait(w) DESC NULLS LAST
    LIMIT $limit
)
SELECT error_start(f.error) AS error, count(*) AS count,
       count(*) FILTER (WHERE has_retry_wait(f) AND by_operator.scheduled_at IS NULL) AS failing_count,
       max(least(by_operator.scheduled_at, f.scheduled_for, now())) AS failed_by
FROM failed AS f
CROSS JOIN LATERAL (
    SELECT max(o.started_at) AS scheduled_at
    FROM readable_items AS i
    JOIN readable_operations AS o ON o.operation_id = i.operation_id
    WHERE i.message_id = f.message_id AND schedule_after(i) = f.scheduled_for
) AS by_operator
GROUP BY 1
