-- Lists the distinct cases of dead letters for whizbang to judge, once for each generation. `key` identifies a case in
-- passing.sql, and `hash` identifies its error in groups.sql.
-- $20 whether the keys are needed
SELECT CASE WHEN $20 THEN concat(md5(c.error), ' ', c.failure_reason, ' ', c.attempts, ' ', c.message_type) END AS key,
       hashtextextended(c.error, 0) AS hash, c.*
FROM (
    SELECT error_start(d.error_text) AS error, d.failure_reason, d.attempts_when_dlq AS attempts,
           coalesce(d.perspective_name, d.message_type) AS message_type, d.generation,
           count(*) AS count, min(d.dead_lettered_at) AS first_at
    FROM passing AS d
    GROUP BY 1, 2, 3, 4, 5
) AS c
