-- The parked outbox rows whose errors show a rejection, oldest first.
WITH parked AS MATERIALIZED (
    SELECT w.message_id, w.stream_id, w.created_at
    FROM outbox_rows AS w
    WHERE has_failed(w) AND w.processed_at IS NULL AND w.scheduled_for > now() + max_retry_delay()
      AND shows_lasting_rejection(w.error)
)
SELECT w.message_id, w.stream_id,
       (
           SELECT bool_and(is_own(c, $actor, $role::text)
                           OR (o.selection #> '{filter,error-matches}' ? lasting_rejection()) IS TRUE)
           FROM (SELECT * FROM schedule_changes AS c WHERE c.message_id = w.message_id AND c.service = $service OFFSET 0) AS c
           CROSS JOIN LATERAL operation_of(c) AS o
           WHERE c.source_table = 'outbox' AND c.kind IS NOT NULL AND c.is_standing AND c.until > now()
       ) IS TRUE AS is_protective,
       (
           SELECT min(d.dead_lettered_at)
           FROM (SELECT * FROM wh_dead_letters AS d WHERE d.stream_id = w.stream_id OFFSET 0) AS d
           WHERE d.source_table = 'wh_outbox' AND is_open(d) AND stands_for_message(d) AND NOT is_back_in_queue(d)
       ) AS dead_letter_since
FROM parked AS w
ORDER BY w.created_at, w.message_id
