-- with: service/dead_letters/passing.sql
-- The messages of dead letters, with their streams.
-- $18 limit
SELECT d.source_id AS message_id, d.stream_id
FROM passing AS d
WHERE d.stream_id IS NOT NULL
LIMIT $18
