-- The parked outbox rows whose errors show a rejection, oldest first.
WITH parked AS MATERIALIZED (
    SELECT w.message_id, w.stream_id, w.created_at
    FROM outbox_rows AS w
    WHERE has_failed(w) AND w.processed_at IS NULL AND w.scheduled_for > now() + max_retry_delay()
      AND shows_lasting_rejection(w.error)
)
SELECT w.message_id, w.stream_id, park.operation_id AS protected_by
FROM parked AS w
LEFT JOIN LATERAL (
    SELECT (array_agg(c.operation_id ORDER BY c.recency))[1] AS operation_id
    FROM (SELECT * FROM schedule_changes AS c WHERE c.message_id = w.message_id AND c.service = $service OFFSET 0) AS c
    CROSS JOIN LATERAL operation_of(c) AS o
    WHERE c.source_table = 'outbox' AND c.kind IS NOT NULL AND c.is_standing AND c.until > now()
    HAVING bool_and((
        o.selection -> 'filter' = jsonb_build_object('table', ARRAY['outbox'], 'error-matches', ARRAY[lasting_rejection()])
    ) IS TRUE)
) AS park ON true
ORDER BY w.created_at, w.message_id
