-- A message whose error shows that RabbitMQ rejects publishes. No row can show that this has been fixed. Parking or
-- dead-lettering the message doesn't fix it, so it counts until it leaves the outbox, and then for half an hour as an open
-- dead letter.
--
-- Each chunk of a replay asks, so only some errors are read. The service's dead letters have ids that sort by time.
SELECT w.message_id, error_start(w.error) AS error, false AS is_dead_letter, w.is_old_park
FROM (
    -- Without the order, the limit would tempt the planner to scan the healthy rows too.
    (SELECT w.message_id, w.error, false AS is_old_park FROM outbox_rows AS w
     WHERE has_failed(w) AND w.processed_at IS NULL AND NOT has_long_wait(w)
     ORDER BY w.status, w.created_at LIMIT 2000)
    UNION ALL
    (SELECT w.message_id, w.error, w.created_at < now() - interval '1 day' FROM outbox_rows AS w
     WHERE has_failed(w) AND w.processed_at IS NULL AND w.scheduled_for > now() + max_retry_delay()
     ORDER BY w.status, w.created_at LIMIT 2000)
) AS w
WHERE shows_lasting_rejection(w.error)
UNION ALL
SELECT d.source_id, error_start(d.error_text), true, false
FROM (SELECT * FROM wh_dead_letters AS d ORDER BY d.dead_letter_id DESC LIMIT 2000) AS d
WHERE d.source_table = 'wh_outbox' AND d.dead_lettered_at > now() - interval '30 minutes' AND is_open(d)
  AND shows_lasting_rejection(d.error_text)
LIMIT 1
