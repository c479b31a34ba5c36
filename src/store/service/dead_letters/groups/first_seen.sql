-- Lists the distinct error texts that match any pattern, and when each first appeared in each generation.
-- The CASE is for speed: left() counts characters even in a text that is short enough.
-- $20 length of the error text  $21 LIKE patterns (null: any text)
SELECT hashtextextended(t.text, 0) AS hash, t.text, t.generation, t.first_at
FROM (
    SELECT CASE WHEN octet_length(d.error_text) > $20 THEN left(d.error_text, $20) ELSE d.error_text END AS text,
           d.generation, min(d.dead_lettered_at) AS first_at
    FROM passing AS d
    WHERE $21::text[] IS NULL OR d.error_text IS NULL OR d.error_text COLLATE "default" LIKE ANY ($21)
    GROUP BY 1, 2
) AS t
