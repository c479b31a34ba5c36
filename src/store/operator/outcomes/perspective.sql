-- The current state of an operation's projection items.
SELECT i.ordinal, w.event_work_id IS NOT NULL AND w.processed_at IS NULL AS waits, w.event_work_id IS NOT NULL AS is_there,
       has_failed(w) AS failed, w.attempts AS attempts, error_start(w.error) AS error,
       past.cursor IS NOT NULL AS evident
FROM whizbang_operator.items AS i
JOIN whizbang_operator.operations AS o ON o.operation_id = i.operation_id
LEFT JOIN perspective_rows AS w ON w.event_work_id = i.message_id
CROSS JOIN LATERAL (SELECT coalesce(i.before -> 'envelope' ->> 'event_id', i.before ->> 'event_id')) AS named (id)
LEFT JOIN LATERAL (
    -- The cursor has reached the event since the operation began, and no rewind is pending.
    SELECT true AS cursor
    FROM wh_event_store AS e
    JOIN wh_perspective_cursors AS c ON c.stream_id = e.stream_id
    JOIN wh_event_store AS last ON last.event_id = c.last_event_id
    WHERE e.event_id = try_uuid(named.id)
      AND c.perspective_name = i.before ->> 'perspective_name'
      AND c.processed_at >= o.started_at AND last.version >= e.version AND NOT must_rewind(c)
) AS past ON true
WHERE i.operation_id = $operation AND i.result = 'done' AND i.source_table IN ('perspective')
  AND ($below_ordinal::int IS NULL OR i.ordinal < $below_ordinal)
