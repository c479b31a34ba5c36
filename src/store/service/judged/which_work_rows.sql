-- with: service/work_rows/passing_*.sql
-- Lists one work table's rows of the given cases, with their case keys, so that each can be judged by its message's
-- history.
SELECT concat(md5(left(p.error, 4000)), ' ', p.failure_reason, ' ', p.tries, ' ',
              coalesce(p.message_type, p.perspective_name)) AS key,
       p.message_id AS id, p.source_table, p.message_id
FROM passing AS p
