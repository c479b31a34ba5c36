-- Like outbox.sql, for the inbox rows that wait for each other (facts §4). An unstored event that an instance holds isn't
-- running. It waits for an earlier event, and runs as soon as that one is out of the way.
SELECT queued.message_id, queued.stream_id, queued.line,
       rank() OVER (PARTITION BY queued.stream_id ORDER BY inbox_order_columns(queued)) AS place,
       NULL::bigint AS position,
       true AS waiting, queued.blocks, own_time(queued.scheduled_for) AS until, NOT queued.blocks AS due
FROM (
    SELECT w.message_id, w.stream_id, w.received_at, w.scheduled_for, inbox_line_of(w) AS line,
           inbox_row_blocks(w) AND NOT has_aside_mark(w) AS blocks
    FROM inbox_states AS w
    WHERE w.stream_id = ANY ($streams) AND w.processed_at IS NULL AND inbox_line_of(w) IS NOT NULL
    ORDER BY w.stream_id
    LIMIT $limit
) AS queued
