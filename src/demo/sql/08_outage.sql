-- The main incident: the broker was down for more than two hours, and 300 messages of 80 orders died (facts §15.4). The
-- service retried each of them once, while the broker was still down. So each died twice, and now needs a decision.

CREATE TEMP TABLE lost ON COMMIT DROP AS
SELECT o AS message, message_id, at, i.instance_id AS worker, first_death, second_death,
       pg_temp.id_at(first_death, format('first death %s %s %s', n, v, is_event)) AS first_letter,
       pg_temp.id_at(second_death, format('second death %s %s %s', n, v, is_event)) AS second_letter
FROM outgoing AS o JOIN instance AS i ON i.name = CASE WHEN n % 2 = 0 THEN 'a' ELSE 'b' END,
     -- Ten attempts take about 18 minutes.
     LATERAL (SELECT at + interval '18 minutes' AS first_death, at + interval '41 minutes' AS second_death) AS time
WHERE n > 200 AND v > last_version - 3;

SELECT pg_temp.enqueue(array_agg(message)) FROM lost;
SELECT pg_temp.die(first_letter, first_death, 'wh_outbox', message_id, 10, 'broker down', '', worker, pg_temp.generation())
FROM lost ORDER BY at;

SELECT recover_dead_letter(first_letter) FROM lost ORDER BY at;
UPDATE wh_dead_letters SET last_recovery_at = first_death + interval '5 minutes' FROM lost WHERE dead_letter_id = first_letter;

SELECT pg_temp.die(second_letter, second_death, 'wh_outbox', message_id, 10, 'broker down', '', worker, pg_temp.generation())
FROM lost ORDER BY at;

-- The message has had the one retry that reason 5 allows, so the next scan holds it.
SELECT mark_dead_letter_holding(second_letter) FROM lost;

SELECT ring_doorbells();
