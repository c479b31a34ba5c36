-- The outbox dead letters that an older service has recovered, which damages their messages (facts §16.5).
SELECT d.dead_letter_id, d.source_id, d.dead_lettered_at, d.recovered_at
FROM wh_dead_letters AS d
WHERE was_sent_by_service(d)
