-- Items whose outbox rows have others waiting behind them, which the operation did not requeue.
SELECT i.ordinal
FROM unnest($ordinals::int[]) AS item (ordinal)
CROSS JOIN LATERAL item_at($operation, item.ordinal) AS i
JOIN outbox_rows AS own ON own.message_id = i.message_id
WHERE EXISTS (
    SELECT FROM outbox_rows AS later
    WHERE later.stream_id = own.stream_id AND later.created_at > own.created_at
      AND is_in_line(later)
      -- Without OFFSET 0, the planner reads all items of the operation for each row.
      AND (SELECT true
           FROM (SELECT o.operation_id, o.result FROM whizbang_operator.items AS o WHERE o.message_id = later.message_id OFFSET 0) AS other
           WHERE other.operation_id = $operation AND other.result = 'done'
           LIMIT 1) IS NULL
)
