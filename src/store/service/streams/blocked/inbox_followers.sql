-- Counts the unstored events behind inbox heads. Heads without followers are omitted.
SELECT h.message_id, count(*) AS followers, min(w.received_at) AS oldest_follower_at
FROM inbox_states AS h
JOIN inbox_states AS w
    ON w.stream_id = h.stream_id AND w.processed_at IS NULL AND w.is_unstored
   AND (inbox_order_columns(w)) > (inbox_order_columns(h))
WHERE h.message_id = ANY ($heads) AND h.is_unstored
GROUP BY h.message_id
