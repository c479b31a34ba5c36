-- Items of projections that the service's recovery told to rewind to their events (facts §1.5).
SELECT i.ordinal
FROM unnest($ordinals::int[]) AS item (ordinal)
CROSS JOIN LATERAL item_at($operation, item.ordinal) AS i
JOIN perspective_rows AS w ON w.event_work_id = i.message_id
JOIN wh_perspective_cursors AS c ON c.stream_id = w.stream_id AND c.perspective_name = w.perspective_name
WHERE must_rewind(c) AND c.rewind_trigger_event_id = w.event_id
