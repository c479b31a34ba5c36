-- needs: wh_dead_letters, whizbang_operator
-- with: service/dead_letters/passing.sql
-- Like choose_dead_letters.sql, for dead letters that were given up or recovered. The filter's minimum age also applies
-- to the recovery.
-- $18 operation
INSERT INTO whizbang_operator.members (operation_id, ordinal, id, source_table, message_id, stream_id)
SELECT $18, row_number() OVER (ORDER BY d.stream_id, d.source_id, d.dead_letter_id) - 1, d.dead_letter_id, d.source_table,
       d.source_id, d.stream_id
FROM passing AS d
WHERE d.recovered_at < $11 OR d.recovered_at IS NULL AND d.recovery_status IN (3, 4)
