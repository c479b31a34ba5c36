-- What the outbox and the event store show about an operation's messages.
WITH parked AS MATERIALIZED (
    SELECT head.stream_id, min(outbox_place(head)) AS place
    FROM outbox_rows AS head
    WHERE head.scheduled_for >= endless_from() AND outbox_row_blocks(head) AND is_in_line(head)
    GROUP BY head.stream_id
)
SELECT i.ordinal, outcome_row_columns(w, w.message_id), e.event_id IS NOT NULL AS has_left_trace,
       (parked.place < outbox_place(w) AND is_free_of_workers(w)) IS TRUE AS is_behind_parked
FROM unnest($ordinals::int[], $messages::uuid[]) AS i (ordinal, message_id)
JOIN whizbang_operator.operations AS o ON o.operation_id = $operation
LEFT JOIN outbox_rows AS w ON w.message_id = i.message_id
LEFT JOIN parked ON parked.stream_id = w.stream_id
LEFT JOIN wh_event_store AS e ON e.event_id = i.message_id AND e.created_at >= o.started_at
