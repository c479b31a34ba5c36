-- Turns the staged ids of a promote into members, with each stream in reverse order as in choose_tails.sql.
-- $1 operation
WITH given AS (
    DELETE FROM whizbang_operator.members AS m WHERE m.operation_id = $1 RETURNING m.ordinal, m.id
)
INSERT INTO whizbang_operator.members (operation_id, ordinal, id, stream_id)
SELECT $1,
       row_number() OVER (
           ORDER BY coalesce(o.stream_id, p.stream_id, i.stream_id), o.created_at DESC, p.event_id DESC,
               i.received_at DESC, i.message_id DESC, given.ordinal
       ) - 1,
       given.id, coalesce(o.stream_id, p.stream_id, i.stream_id)
FROM given
LEFT JOIN outbox_rows AS o ON o.message_id = given.id
LEFT JOIN perspective_rows AS p ON p.event_work_id = given.id
LEFT JOIN inbox_states AS i ON i.message_id = given.id AND i.is_unstored
