-- Stores the matching dead letters as members, by stream in message order. Projection items go in event order, because
-- their own ids have no meaningful order.
-- $23 operation
INSERT INTO whizbang_operator.members (operation_id, ordinal, id, source_table, message_id, stream_id)
SELECT $23, row_number() OVER (ORDER BY d.sent_stream_id, d.event_id COLLATE "C", d.source_id, d.dead_lettered_at, d.dead_letter_id) - 1,
       d.dead_letter_id, d.source_table, d.source_id, d.sent_stream_id
FROM matching AS d
WHERE d.no_op IS NULL
