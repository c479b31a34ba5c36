-- Like outbox.sql, for the inbox. A message that waits for a lock counts as queued.
WITH parked AS MATERIALIZED (
    SELECT DISTINCT ON (head.stream_id, line) head.stream_id, inbox_line_of(head) AS line, head.received_at, head.message_id
    FROM inbox_states AS head
    WHERE head.scheduled_for >= endless_from() AND head.processed_at IS NULL AND inbox_row_blocks(head)
    ORDER BY head.stream_id, line, inbox_order_columns(head)
)
SELECT i.ordinal, outcome_row_columns(w, coalesce(w.message_id, lock_waiter_of(i.message_id))),
       e.event_id IS NOT NULL AS has_left_trace,
       ((inbox_order_columns(parked)) < (inbox_order_columns(w))) IS TRUE AS is_behind_parked
FROM unnest($ordinals::int[], $messages::uuid[]) AS i (ordinal, message_id)
JOIN whizbang_operator.operations AS o ON o.operation_id = $operation
LEFT JOIN inbox_rows AS w ON w.message_id = i.message_id
LEFT JOIN parked ON parked.stream_id = w.stream_id AND parked.line = inbox_line_of(w)
LEFT JOIN wh_event_store AS e ON e.event_id = i.message_id AND e.created_at >= o.started_at
