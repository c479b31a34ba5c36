-- The current state of the messages of an operation's inbox items.
SELECT i.ordinal, w.message_id IS NOT NULL AND w.processed_at IS NULL AS waits, w.message_id IS NOT NULL AS is_there,
       has_failed(w) AS failed, w.attempts AS attempts, error_start(w.error) AS error, e.event_id IS NOT NULL AS evident
FROM whizbang_operator.items AS i
JOIN whizbang_operator.operations AS o ON o.operation_id = i.operation_id
LEFT JOIN inbox_rows AS w ON w.message_id = i.message_id
LEFT JOIN wh_event_store AS e ON e.event_id = i.message_id AND e.created_at >= o.started_at
WHERE i.operation_id = $operation AND i.result = 'done' AND i.source_table IN ('inbox', 'broker')
  AND ($below_ordinal::int IS NULL OR i.ordinal < $below_ordinal)
