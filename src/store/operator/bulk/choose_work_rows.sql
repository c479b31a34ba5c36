-- Stores the matching work rows as members, by stream in the service's order. The queries for the three tables
-- follow.
-- $19 operation  $20 reverse the order
INSERT INTO whizbang_operator.members (operation_id, ordinal, id, source_table, message_id, stream_id)
SELECT $19,
       abs(row_number() OVER (ORDER BY c.source_table, c.stream_id, c.created_at, c.message_id)
           - CASE WHEN $20 THEN count(*) OVER () ELSE 1 END),
       c.message_id, c.source_table, c.message_id, c.stream_id
FROM (
