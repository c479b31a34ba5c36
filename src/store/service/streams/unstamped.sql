-- needs: wh_outbox.sequence_hold_until, wh_event_store.commit_sequence
-- Waiting outbox messages that the service holds back until their events have their commit sequence (facts §4), for longer than
-- that takes: how many, and the earliest. Nothing of it shows in the rows but that their attempts rise. The few events without a
-- sequence have an index.
SELECT count(*) AS count, (array_agg(w.message_id ORDER BY w.created_at, w.message_id))[1] AS first
FROM wh_event_store AS e
JOIN wh_outbox AS w ON w.message_id = e.event_id
WHERE e.commit_sequence IS NULL AND w.processed_at IS NULL AND w.sequence_hold_until > now()
  AND w.created_at < now() - interval '60 seconds'
