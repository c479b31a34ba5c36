-- Like choose_dead_letters.sql, for dead letters that were given up or recovered. The filter's minimum age also applies
-- to the recovery.
SELECT $operation::uuid AS operation_id,
       row_number() OVER (ORDER BY d.stream_id, d.source_id, d.dead_letter_id)::int - 1 AS ordinal,
       d.dead_letter_id AS id, d.source_table, d.source_id AS message_id, d.stream_id
FROM passing AS d
WHERE d.recovered_at < $older_than OR d.recovered_at IS NULL AND is_finished(d)
