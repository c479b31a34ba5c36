-- Lists the distinct error texts that match any pattern, and when each first appeared in each generation.
-- $18 length of the error text  $19 LIKE patterns (null: any text)
SELECT hashtextextended(t.text, 0) AS hash, t.text, t.generation, t.first_at
FROM (
    SELECT left(d.error_text, $18) AS text, d.generation, min(d.dead_lettered_at) AS first_at
    FROM passing AS d
    WHERE $19::text[] IS NULL OR d.error_text IS NULL OR d.error_text COLLATE "default" LIKE ANY ($19)
    GROUP BY 1, 2
) AS t
