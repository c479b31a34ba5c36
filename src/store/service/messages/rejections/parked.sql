-- The parked outbox rows whose errors show a rejection, oldest first.
WITH parked AS MATERIALIZED (
    SELECT w.message_id, w.stream_id, w.created_at
    FROM outbox_rows AS w
    WHERE has_failed(w) AND w.processed_at IS NULL AND w.scheduled_for > now() + max_retry_delay()
      AND shows_lasting_rejection(w.error)
)
SELECT w.message_id, w.stream_id, park.operation_id AS protected_by,
       coalesce(dead.ids, '{}') AS dead_letter_ids, dead.withheld_ids[1] AS withheld_letter_id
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
CROSS JOIN LATERAL (
    SELECT array_agg(d.dead_letter_id ORDER BY d.dead_lettered_at) AS ids,
           -- The hold that the check `rejected-retries` suggests lasts only until the fix.
           array_agg(d.dead_letter_id) FILTER (WHERE EXISTS (SELECT FROM letter_postponement_of(d) AS found) AND NOT EXISTS (
               SELECT FROM last_decision_on(d) AS decision CROSS JOIN LATERAL operation_of(decision) AS o
               WHERE o.selection -> 'filter' = '{"table": ["outbox"], "status": ["will-be-retried"]}'
           )) AS withheld_ids
    FROM (SELECT * FROM wh_dead_letters AS d WHERE d.stream_id = w.stream_id OFFSET 0) AS d
    WHERE d.source_table = 'wh_outbox' AND is_open(d) AND stands_for_message(d) AND NOT is_back_in_queue(d)
) AS dead
ORDER BY w.created_at, w.message_id
