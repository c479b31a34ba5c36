-- Stores the matching dead letters as members, by stream in message order. Projection items go in event order, because
-- their own ids have no meaningful order.
-- $20 operation
INSERT INTO whizbang_operator.members (operation_id, ordinal, id, source_table, message_id, stream_id)
SELECT $20,
       row_number() OVER (
           ORDER BY d.stream_id,
               CASE d.source_table WHEN 'wh_perspective_events' THEN d.envelope ->> 'event_id' END COLLATE "C",
               d.source_id, d.dead_letter_id
       ) - 1,
       d.dead_letter_id, d.source_table, d.source_id, d.stream_id
FROM passing AS d
