-- Selects the heads whose followers compete for the window of a claim, those with the most first.
SELECT $operation::uuid AS operation_id, row_number() OVER (ORDER BY lane.blocked DESC, lane.head)::int - 1 AS ordinal,
       lane.head AS id, lane.source_table, lane.head AS message_id, lane.stream_id
FROM (
    SELECT 'wh_outbox' AS source_table, l.* FROM crowding_lanes(outbox_queue) AS l WHERE $includes_outbox
    UNION ALL
    SELECT 'wh_inbox', l.* FROM crowding_lanes(inbox_queue) AS l WHERE $includes_inbox
    UNION ALL
    SELECT 'wh_perspective_events', l.* FROM crowding_lanes(projection_queue) AS l WHERE $includes_projections
) AS lane
WHERE $stream::uuid IS NULL OR lane.stream_id = $stream
