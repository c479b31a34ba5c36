-- Counts the waiting items behind projection heads. Heads without followers are omitted.
SELECT h.event_work_id AS message_id, count(*) AS followers, min(w.created_at) AS oldest_follower_at,
       min(waiting_since(w)) AS waiting_since
FROM perspective_rows AS h
JOIN perspective_rows AS w
    ON w.stream_id = h.stream_id AND w.perspective_name = h.perspective_name AND item_place(w) > item_place(h)
   AND w.processed_at IS NULL
WHERE h.event_work_id = ANY ($heads)
GROUP BY h.event_work_id
