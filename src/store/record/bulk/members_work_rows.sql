-- with: service/work_rows/passing_*.sql
-- needs: whizbang_operator
-- Like members_dead_letters.sql, for one work table. Every row has its error, because tables may be interleaved.
-- $18 operation  $19 length of the error text
SELECT p.source_table, p.failure_reason, coalesce(p.message_type, p.perspective_name) AS message_type, p.created_at AS at,
       CASE WHEN octet_length(p.error) > $19 THEN left(p.error, $19) ELSE p.error END AS error_text
FROM whizbang_operator.members AS m
JOIN passing AS p ON p.message_id = m.id AND p.source_table = m.source_table
WHERE m.operation_id = $18
