-- needs: wh_inbox, wh_inbox_state
-- Finds inbox rows that are never claimed because their state row is missing (facts §1.3).
-- $1 limit
SELECT i.message_id::text AS key,
       jsonb_build_object('message_type', i.message_type, 'stream_id', i.stream_id, 'received_at', i.received_at) AS details
FROM wh_inbox AS i
WHERE NOT EXISTS (SELECT FROM wh_inbox_state AS s WHERE s.message_id = i.message_id)
ORDER BY i.received_at, i.message_id
LIMIT $1
