-- Turns staged ids into members, in the order of choose_dead_letters.sql. Unknown ids come last.
-- $1 operation
WITH given AS (
    DELETE FROM whizbang_operator.members AS m WHERE m.operation_id = $1 RETURNING m.*
)
INSERT INTO whizbang_operator.members (operation_id, ordinal, id, source_table, message_id, stream_id)
SELECT $1,
       row_number() OVER (
           ORDER BY g.stream_id, d.envelope ->> 'event_id' COLLATE "C",
               CASE WHEN g.stream_id IS NOT NULL THEN coalesce(g.message_id, g.id) END, g.ordinal
       ) - 1,
       g.id, g.source_table, g.message_id, g.stream_id
FROM given AS g
LEFT JOIN wh_dead_letters AS d ON d.dead_letter_id = g.id AND g.source_table = 'wh_perspective_events'
