-- needs: wh_dead_letters
-- with: service/dead_letters/passing.sql
-- What the program judges dead letters by, each case once; `key` is what passing.sql knows it by.
SELECT concat(md5(c.error), ' ', c.failure_reason, ' ', c.attempts, ' ', c.message_type) AS key, c.*
FROM (
    SELECT left(d.error_text, 4000) AS error, d.failure_reason, d.attempts_when_dlq AS attempts,
           coalesce(d.perspective_name, d.message_type) AS message_type, count(*) AS count
    FROM passing AS d
    GROUP BY 1, 2, 3, 4
) AS c
