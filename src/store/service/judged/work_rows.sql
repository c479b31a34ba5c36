-- with: service/work_rows/passing_*.sql
-- What the program judges the rows of one work table by, each case once; `key` is what passing_*.sql knows it by.
SELECT concat(md5(c.error), ' ', c.failure_reason, ' ', c.attempts, ' ', c.message_type) AS key, c.*
FROM (
    SELECT left(p.error, 4000) AS error, p.failure_reason, p.tries AS attempts,
           coalesce(p.message_type, p.perspective_name) AS message_type, count(*) AS count
    FROM passing AS p
    GROUP BY 1, 2, 3, 4
) AS c
