-- needs: wh_outbox.sequence_hold_until, wh_event_store.commit_sequence
-- Counts outbox messages held back too long for their event's commit sequence (facts §4), and returns the earliest. The
-- only symptom in the rows is a rising attempt count. An index covers the few events without a sequence.
SELECT count(*) AS count, (array_agg(w.message_id ORDER BY w.created_at, w.message_id))[1] AS first
FROM wh_event_store AS e
JOIN outbox_rows AS w ON w.message_id = e.event_id
WHERE e.commit_sequence IS NULL AND w.processed_at IS NULL AND w.sequence_hold_until > now()
  AND w.created_at < now() - interval '60 seconds'
