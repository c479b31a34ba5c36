-- Selects the ids in `given` for a promote, with each stream in reverse order as in choose_tails.sql.
SELECT $operation::uuid AS operation_id,
       row_number() OVER (
           ORDER BY coalesce(o.stream_id, p.stream_id, i.stream_id), outbox_place(o) DESC, position_of(o) DESC,
               item_place(p) DESC, i.received_at DESC, place_in_delivery(i.message_id) DESC, i.message_id DESC, given.ordinal
       )::int - 1 AS ordinal,
       given.id, given.source_table, given.message_id, coalesce(o.stream_id, p.stream_id, i.stream_id) AS stream_id
FROM given
LEFT JOIN outbox_rows AS o ON o.message_id = given.id
LEFT JOIN perspective_rows AS p ON p.event_work_id = given.id
LEFT JOIN inbox_states AS i ON i.message_id = given.id AND inbox_line_of(i) IS NOT NULL
