-- Lists the distinct cases of dead letters for the program to judge. `key` identifies a case in passing.sql.
SELECT concat(md5(c.error), ' ', c.failure_reason, ' ', c.attempts, ' ', c.message_type) AS key, c.*
FROM (
    SELECT left(d.error_text, 4000) AS error, d.failure_reason, d.attempts_when_dlq AS attempts,
           coalesce(d.perspective_name, d.message_type) AS message_type, count(*) AS count
    FROM passing AS d
    GROUP BY 1, 2, 3, 4
) AS c
