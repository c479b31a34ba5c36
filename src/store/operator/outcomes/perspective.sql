-- Like outbox.sql, for projection items.
SELECT given.ordinal, outcome_row_columns(w, w.event_work_id), past.cursor IS NOT NULL AS has_left_trace,
       (SELECT true FROM perspective_rows AS head
        WHERE head.stream_id = w.stream_id AND head.perspective_name = w.perspective_name AND item_place(head) < item_place(w)
          AND head.scheduled_for >= endless_from() AND item_blocks(head) AND is_free_of_workers(w)
        LIMIT 1) IS TRUE AS is_behind_parked
FROM unnest($ordinals::int[], $messages::uuid[]) AS given (ordinal, message_id)
JOIN whizbang_operator.operations AS o ON o.operation_id = $operation
CROSS JOIN LATERAL item_at(o.operation_id, given.ordinal) AS i
LEFT JOIN perspective_rows AS w ON w.event_work_id = given.message_id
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
