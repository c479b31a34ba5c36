-- with: service/work_rows/passing_*.sql
-- The rows of one work table of the cases that pass, with the key of theirs: what happened to their messages before decides.
SELECT concat(md5(left(p.error, 4000)), ' ', p.failure_reason, ' ', p.tries, ' ',
              coalesce(p.message_type, p.perspective_name)) AS key,
       p.message_id AS id, p.source_table, p.message_id
FROM passing AS p
