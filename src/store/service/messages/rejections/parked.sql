-- The parked outbox rows whose errors show a rejection, or that a trial has parked behind itself, oldest first.
WITH parked AS MATERIALIZED (
    SELECT w.message_id, w.stream_id, w.destination, w.created_at, false AS is_behind_trial
    FROM outbox_rows AS w
    WHERE has_failed(w) AND w.processed_at IS NULL AND w.scheduled_for > now() + max_retry_delay()
      AND shows_lasting_rejection(w.error)
    UNION
    SELECT w.message_id, w.stream_id, w.destination, w.created_at, true
    FROM readable_operations AS o
    JOIN readable_items AS i ON i.operation_id = o.operation_id
    JOIN outbox_rows AS w ON w.message_id = i.message_id
    WHERE o.action = 'park' AND is_step_of_trial(o) AND o.service = $service
      AND w.scheduled_for >= endless_from() AND (has_failed(w) AND shows_lasting_rejection(w.error)) IS NOT TRUE
)
SELECT w.message_id, w.stream_id, nullif(w.destination::text, '') AS destination, park.operation_id AS protected_by,
       park.is_own IS TRUE AS is_own, w.is_behind_trial
FROM parked AS w
LEFT JOIN LATERAL (
    SELECT (array_agg(c.operation_id ORDER BY c.recency))[1] AS operation_id,
           bool_and(c.actor = $actor AND c.role = coalesce($role, c.role)) AS is_own
    FROM (SELECT * FROM schedule_changes AS c WHERE c.message_id = w.message_id AND c.service = $service OFFSET 0) AS c
    CROSS JOIN LATERAL operation_of(c) AS o
    WHERE c.source_table = 'outbox' AND c.kind IS NOT NULL AND c.is_standing AND c.until > now()
    HAVING bool_and(is_park_of_rejected(o) OR is_step_of_trial(o))
) AS park ON true
ORDER BY w.created_at, w.message_id
