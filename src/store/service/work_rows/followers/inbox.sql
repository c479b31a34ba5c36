-- Like outbox.sql, for the events of these streams that are not stored yet (facts §4). One that an instance holds
-- isn't running. It waits for an earlier event, and runs as soon as that one is out of the way.
SELECT line.message_id, line.stream_id, NULL::text AS perspective_name,
       rank() OVER (PARTITION BY line.stream_id ORDER BY inbox_order_columns(line)) AS place,
       NULL::bigint AS position,
       true AS waiting, line.blocks, line.scheduled_for AS until, NOT line.blocks AS due
FROM (
    SELECT w.message_id, w.stream_id, w.received_at, w.scheduled_for, event_blocks(w) AS blocks
    FROM inbox_states AS w
    WHERE w.stream_id = ANY ($streams) AND w.processed_at IS NULL AND w.is_unstored
    ORDER BY w.stream_id
    LIMIT $limit
) AS line
