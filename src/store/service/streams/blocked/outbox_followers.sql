-- Counts the waiting rows behind outbox heads. Heads without followers are omitted.
SELECT h.message_id, count(*) AS followers, min(w.created_at) AS oldest_follower_at
FROM outbox_rows AS h
JOIN outbox_rows AS w
    ON w.stream_id = h.stream_id AND is_in_line(w)
   AND w.created_at > h.created_at
WHERE h.message_id = ANY ($heads)
GROUP BY h.message_id
