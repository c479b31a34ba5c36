-- Counts the waiting items behind projection heads. Heads without followers are omitted.
SELECT h.event_work_id AS message_id, count(*) AS followers, min(w.created_at) AS oldest_follower_at
FROM perspective_rows AS h
JOIN perspective_rows AS w
    ON w.stream_id = h.stream_id AND w.perspective_name = h.perspective_name AND w.event_id > h.event_id
   AND w.processed_at IS NULL
WHERE h.event_work_id = ANY ($heads)
GROUP BY h.event_work_id
