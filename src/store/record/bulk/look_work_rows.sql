-- with: service/work_rows/passing_*.sql
-- Like look_dead_letters.sql, for one work table.
SELECT p.source_table, p.failure_reason, coalesce(p.message_type, p.perspective_name) AS message_type,
       count(*) AS count, min(p.created_at) AS oldest_at, max(p.created_at) AS newest_at
FROM passing AS p
GROUP BY 1, 2, 3
