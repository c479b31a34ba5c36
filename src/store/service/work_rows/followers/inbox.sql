-- Like outbox.sql, for the events of these streams that are not stored yet (facts §4). One that an instance holds while
-- it waits for an earlier event runs as soon as that one is out of the way.
SELECT line.message_id, line.stream_id, NULL::text AS perspective_name,
       rank() OVER (PARTITION BY line.stream_id ORDER BY line.received_at, line.message_id) AS place,
       NULL::bigint AS position,
       true AS waiting, line.blocks, line.scheduled_for AS until, NOT line.blocks AND NOT line.runs AS due
FROM (
    SELECT w.message_id, w.stream_id, w.received_at, w.scheduled_for,
           event_blocks(w) AS blocks,
           is_leased(w)
               AND NOT has_reason(w, 'awaiting-stream-head') AS runs
    FROM inbox_states AS w
    WHERE w.stream_id = ANY ($streams) AND w.processed_at IS NULL AND w.is_unstored
    LIMIT $limit
) AS line
