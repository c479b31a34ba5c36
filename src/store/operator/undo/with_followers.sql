-- Items whose outbox rows have others waiting behind them, which the operation did not requeue. Each stream is read once.
WITH own AS MATERIALIZED (
    SELECT i.ordinal, w.stream_id, w.created_at
    FROM unnest($ordinals::int[]) AS item (ordinal)
    CROSS JOIN LATERAL item_at($operation, item.ordinal) AS i
    CROSS JOIN LATERAL (SELECT * FROM outbox_rows AS w WHERE w.message_id = i.message_id OFFSET 0) AS w
), last_other AS MATERIALIZED (
    SELECT w.stream_id, max(w.created_at) AS created_at
    FROM (
        SELECT w.message_id, w.stream_id, w.created_at FROM outbox_rows AS w
        WHERE w.stream_id = ANY (ARRAY(SELECT DISTINCT own.stream_id FROM own)) AND is_in_line(w)
        ORDER BY w.stream_id OFFSET 0
    ) AS w
    -- Without OFFSET 0, the planner reads all items of the operation for each row.
    WHERE (SELECT true
           FROM (SELECT o.operation_id, o.result FROM whizbang_operator.items AS o WHERE o.message_id = w.message_id OFFSET 0) AS other
           WHERE other.operation_id = $operation AND other.result = 'done'
           LIMIT 1) IS NULL
    GROUP BY w.stream_id
)
SELECT own.ordinal FROM own JOIN last_other USING (stream_id) WHERE last_other.created_at > own.created_at
