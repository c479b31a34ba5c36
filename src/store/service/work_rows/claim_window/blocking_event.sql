-- The parked, unstored inbox event that has the most leased events behind it (facts §18.3).
SELECT head.message_id, behind.follower_count
FROM inbox_states AS head
CROSS JOIN LATERAL (
    SELECT count(*) AS follower_count
    FROM inbox_states AS w
    WHERE w.stream_id = head.stream_id AND w.processed_at IS NULL AND w.instance_id IS NOT NULL AND w.is_unstored
      AND (inbox_order_columns(w)) > (inbox_order_columns(head))
) AS behind
WHERE head.processed_at IS NULL AND head.scheduled_for > now() AND head.is_unstored
  AND NOT is_backing_off(head) AND behind.follower_count > 0
ORDER BY behind.follower_count DESC, inbox_order_columns(head)
LIMIT 1
