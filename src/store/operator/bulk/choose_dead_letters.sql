-- Selects the matching dead letters, by stream in message order. Projection items go in event order, because
-- their own ids have no meaningful order.
SELECT $operation::uuid AS operation_id,
       row_number() OVER (
           ORDER BY d.sent_stream_id, d.event_id COLLATE "C", d.source_id, d.dead_lettered_at, d.dead_letter_id
       )::int - 1 AS ordinal,
       d.dead_letter_id AS id, d.source_table, d.source_id AS message_id, d.sent_stream_id AS stream_id
FROM matching AS d
WHERE d.no_op IS NULL AND d.spared_kind IS NULL
