-- Items of projections that the service's recovery told to rewind to their events (bit 32, facts §1.5).
SELECT i.ordinal
FROM unnest($ordinals::int[]) AS item (ordinal)
CROSS JOIN LATERAL (
    SELECT * FROM whizbang_operator.items AS i WHERE i.operation_id = $operation AND i.ordinal = item.ordinal OFFSET 0
) AS i
JOIN perspective_rows AS w ON w.event_work_id = i.message_id
JOIN wh_perspective_cursors AS c ON c.stream_id = w.stream_id AND c.perspective_name = w.perspective_name
WHERE c.status & 32 <> 0 AND c.rewind_trigger_event_id = w.event_id
