-- needs: wh_outbox
-- Finds the stream in which the first scheduled outbox rows end, by idx_outbox_scheduled_for.
-- $1 rows before it
SELECT w.stream_id
FROM outbox_rows AS w
WHERE w.scheduled_for > now() AND w.stream_id IS NOT NULL
ORDER BY w.stream_id
OFFSET $1::int LIMIT 1
