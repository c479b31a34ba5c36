-- needs: wh_dead_letters, wh_outbox
-- The state of the trial's dead letter, and its outbox row if there is one.
-- $1 dead letter
SELECT d.recovery_status, d.operator_disposition,
       (SELECT pg_catalog.to_jsonb(w) FROM wh_outbox AS w WHERE w.message_id = d.source_id) AS image
FROM wh_dead_letters AS d
WHERE d.dead_letter_id = $1
