-- needs: wh_message_deduplication.observation_count
-- How often each message was seen before, and is to have been now.
-- $1 messages  $2 start counting anew
SELECT m.message_id AS id, m.observation_count AS before, CASE WHEN $2 THEN 0 ELSE m.observation_count + 1 END AS after
FROM wh_message_deduplication AS m
WHERE m.message_id = ANY ($1)
