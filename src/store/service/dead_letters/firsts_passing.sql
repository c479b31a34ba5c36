-- needs: wh_dead_letters
-- with: service/dead_letters/passing.sql
-- Like firsts.sql, but only for the dead letters that pass the filter.
-- $18 length of the error text
SELECT hashtextextended(t.text, 0) AS hash, t.text, t.generation, t.first_at
FROM (
    SELECT left(d.error_text, $18) AS text, d.generation, min(d.dead_lettered_at) AS first_at
    FROM passing AS d
    GROUP BY 1, 2
) AS t
