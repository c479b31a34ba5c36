-- needs: wh_dead_letters, whizbang_operator
-- with: service/dead_letters/passing.sql
-- Makes the dead letters that pass a filter the members of an operation, stream by stream in the order of their messages, or
-- of the events where these are those of projections: the ids of such work say nothing.
-- $18 operation
INSERT INTO whizbang_operator.members (operation_id, ordinal, id, source_table, message_id, stream_id)
SELECT $18,
       row_number() OVER (
           ORDER BY d.stream_id,
               CASE d.source_table WHEN 'wh_perspective_events' THEN d.envelope ->> 'event_id' END COLLATE "C",
               d.source_id, d.dead_letter_id
       ) - 1,
       d.dead_letter_id, d.source_table, d.source_id, d.stream_id
FROM passing AS d
