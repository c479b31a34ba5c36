-- Lists the distinct cases of dead letters for whizbang to judge. `key` identifies a case in passing.sql.
-- The CASE is for speed: left() counts characters even in a text that is short enough.
SELECT concat(md5(c.error), ' ', c.failure_reason, ' ', c.attempts, ' ', c.message_type) AS key, c.*
FROM (
    SELECT CASE WHEN octet_length(d.error_text) > 4000 THEN left(d.error_text, 4000) ELSE d.error_text END AS error,
           d.failure_reason, d.attempts_when_dlq AS attempts,
           coalesce(d.perspective_name, d.message_type) AS message_type, count(*) AS count
    FROM passing AS d
    GROUP BY 1, 2, 3, 4
) AS c
