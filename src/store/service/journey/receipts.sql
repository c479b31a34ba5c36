-- needs: wh_message_deduplication
-- When each of these messages first arrived at the service.
-- $1 messages
SELECT d.message_id, d.first_seen_at FROM wh_message_deduplication AS d WHERE d.message_id = ANY ($1)
