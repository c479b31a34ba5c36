-- needs: wh_inbox, wh_inbox_state
-- Finds inbox rows that are never claimed because their state row is missing (facts §1.3).
-- $1 limit
SELECT i.message_id::text AS key,
       jsonb_build_object('message_type', i.message_type, 'stream_id', i.stream_id, 'received_at', i.received_at) AS details
FROM stateless_inbox AS i
ORDER BY i.received_at, i.message_id
LIMIT $1
