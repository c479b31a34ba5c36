-- needs: wh_message_deduplication.observation_count
-- The current and the new observation count of each message.
-- $1 messages  $2 start counting anew
SELECT m.message_id AS id, m.observation_count AS before, CASE WHEN $2 THEN 0 ELSE m.observation_count + 1 END AS after
FROM wh_message_deduplication AS m
WHERE m.message_id = ANY ($1)
