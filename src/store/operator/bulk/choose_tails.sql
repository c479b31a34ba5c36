-- Selects `tails` without the `spared` followers. They are in reverse order, because followers stay blocked while the head
-- exists.
SELECT $operation::uuid AS operation_id,
       row_number() OVER (
           ORDER BY t.source_table, t.stream_id, t.lane, t.at DESC, position_of(t) DESC,
               CASE WHEN t.source_table = 'wh_inbox' THEN place_in_delivery(t.id) END DESC, t.tie DESC
       )::int - 1 AS ordinal,
       t.id, t.source_table, t.id AS message_id, t.stream_id
FROM tails AS t
WHERE (t.source_table, t.id) NOT IN (SELECT s.source_table, s.message_id FROM spared AS s)
