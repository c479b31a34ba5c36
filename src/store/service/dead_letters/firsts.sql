-- needs: wh_dead_letters
-- Lists the distinct error texts that match any pattern, and when each first appeared in each generation.
-- $1 length of the error text  $2 LIKE patterns (null: any text)
SELECT hashtextextended(t.text, 0) AS hash, t.text, t.generation, t.first_at
FROM (
    SELECT left(d.error_text, $1) AS text, d.generation, min(d.dead_lettered_at) AS first_at
    FROM wh_dead_letters AS d
    WHERE $2::text[] IS NULL OR d.error_text IS NULL OR d.error_text LIKE ANY ($2)
    GROUP BY 1, 2
) AS t
