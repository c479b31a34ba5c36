-- Lists the distinct cases of one work table for whizbang to judge. `key` identifies a case in passing_*.sql.
SELECT concat(md5(c.error), ' ', c.failure_reason, ' ', c.attempts, ' ', c.message_type) AS key, c.*
FROM (
    SELECT error_start(p.error) AS error, p.failure_reason, p.tries AS attempts,
           coalesce(p.message_type, p.perspective_name) AS message_type, count(*) AS count
    FROM passing AS p
    GROUP BY 1, 2, 3, 4
) AS c
