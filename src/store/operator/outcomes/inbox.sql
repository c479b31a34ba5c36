-- Like outbox.sql, for the inbox. Only events that have yet to be stored wait for each other (facts §4).
WITH parked AS MATERIALIZED (
    SELECT DISTINCT ON (head.stream_id) head.stream_id, head.received_at, head.message_id
    FROM inbox_states AS head
    WHERE head.scheduled_for = 'infinity' AND head.processed_at IS NULL AND head.is_unstored
    ORDER BY head.stream_id, inbox_order_columns(head)
)
SELECT i.ordinal, outcome_row_columns(w, w.message_id), e.event_id IS NOT NULL AS has_left_trace,
       (w.is_unstored AND (inbox_order_columns(parked)) < (inbox_order_columns(w))) IS TRUE AS is_behind_parked
FROM unnest($ordinals::int[], $messages::uuid[]) AS i (ordinal, message_id)
JOIN whizbang_operator.operations AS o ON o.operation_id = $operation
LEFT JOIN inbox_rows AS w ON w.message_id = i.message_id
LEFT JOIN parked ON parked.stream_id = w.stream_id
LEFT JOIN wh_event_store AS e ON e.event_id = i.message_id AND e.created_at >= o.started_at
