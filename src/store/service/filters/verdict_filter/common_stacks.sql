-- Lists the stacks that occur several times in a sample of the dead letters. An error that contains the placeholder
-- could not be restored.
SELECT hashtextextended(s.stack, 0) AS hash, s.stack
FROM (
    SELECT error_stack(e.text) AS stack
    FROM (
        SELECT error_start(d.error_text) COLLATE "C" || '' AS text
        FROM wh_dead_letters AS d TABLESAMPLE SYSTEM (100.0 * $sample_rows::bigint / $table_rows::bigint) REPEATABLE (0)
        -- The table may have grown since its size was estimated.
        LIMIT 2 * $sample_rows
    ) AS e
    WHERE strpos(e.text, chr(1)) = 0
) AS s
GROUP BY s.stack
HAVING count(*) > 1
