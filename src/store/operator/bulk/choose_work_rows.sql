-- Selects the matching work rows, by stream in the service's order. The queries for the three tables follow.
SELECT $operation::uuid AS operation_id,
       abs(row_number() OVER (ORDER BY c.source_table, c.stream_id, c.created_at, position_of(c),
                                  CASE WHEN c.source_table = 'wh_inbox' THEN place_in_delivery(c.message_id) END, c.message_id)
           - CASE WHEN $is_reversed THEN count(*) OVER () ELSE 1 END)::int AS ordinal,
       c.message_id AS id, c.source_table, c.message_id, c.stream_id
FROM (
