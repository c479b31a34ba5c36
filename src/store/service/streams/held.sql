-- needs: wh_outbox.sequence_hold_until, wh_event_store.commit_sequence
-- Reads the hold deadline of outbox messages whose events have no commit sequence yet (facts §4).
-- $1 ids
SELECT w.message_id AS id, w.sequence_hold_until AS until
FROM outbox_rows AS w
JOIN wh_event_store AS e ON e.event_id = w.message_id
WHERE w.message_id = ANY ($1) AND w.sequence_hold_until > now() AND e.commit_sequence IS NULL
