-- with: service/work_rows/passing_*.sql
-- The rows of one work table that the enclosing statement stores as members.
-- around: record/bulk/choose_work_rows.sql
SELECT p.source_table, p.message_id, p.stream_id, p.created_at
FROM passing AS p
