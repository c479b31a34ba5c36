-- needs: wh_outbox
-- The image of the trial's outbox row.
-- $1 message id
SELECT pg_catalog.to_jsonb(w) AS image FROM wh_outbox AS w WHERE w.message_id = $1
