-- Selects the ids in `given`, in the order of choose_dead_letters.sql. Unknown ids come last.
SELECT $operation::uuid AS operation_id,
       row_number() OVER (
           ORDER BY g.stream_id, d.envelope ->> 'event_id' COLLATE "C",
               CASE WHEN g.stream_id IS NOT NULL THEN coalesce(g.message_id, g.id) END, g.ordinal
       )::int - 1 AS ordinal,
       g.id, g.source_table, g.message_id, g.stream_id
FROM given AS g
LEFT JOIN wh_dead_letters AS d ON d.dead_letter_id = g.id AND is_projection_item(g)
