-- Counts the rows behind inbox heads in their lines, and the messages behind one that waits for a lock. Heads without
-- followers are omitted.
SELECT h.message_id, count(*) AS followers, min(w.created_at) AS oldest_follower_at, min(waiting_since(w)) AS waiting_since
FROM inbox_states AS h
JOIN (SELECT w.*, w.received_at AS created_at FROM inbox_states AS w) AS w
    ON w.stream_id = h.stream_id AND w.processed_at IS NULL AND inbox_line_of(w) = inbox_line_of(h)
   AND (inbox_order_columns(w)) > (inbox_order_columns(h))
WHERE h.message_id = ANY ($heads) AND inbox_line_of(h) IS NOT NULL
GROUP BY h.message_id
UNION ALL
SELECT h.parked_message_id, count(*), min(w.requested_at), min(w.requested_at)
FROM lock_waiters AS h
JOIN lock_waiters AS w ON w.stream_id = h.stream_id AND w.parked_message_id <> h.parked_message_id
WHERE h.parked_message_id = ANY ($heads)
GROUP BY h.parked_message_id
