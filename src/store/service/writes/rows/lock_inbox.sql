-- Like lock.sql, for a split inbox: first the inbox rows, then their state rows if they have any (facts §5).
WITH inbox AS MATERIALIZED (
    SELECT w.message_id FROM wh_inbox AS w WHERE w.message_id = ANY ($keys)
    ORDER BY w.stream_id, w.received_at, w.message_id FOR UPDATE {held}
), state AS MATERIALIZED (
    SELECT s.message_id FROM wh_inbox_state AS s WHERE s.message_id = ANY (ARRAY(SELECT message_id FROM inbox))
    ORDER BY s.stream_id, s.received_at, s.message_id FOR UPDATE {held}
)
SELECT i.message_id AS id FROM inbox AS i
WHERE i.message_id IN (SELECT s.message_id FROM state AS s)
   OR (SELECT true FROM wh_inbox_state AS s WHERE s.message_id = i.message_id) IS NULL
