-- Lists the distinct error texts that match any pattern, and when each first appeared in each generation.
-- $20 LIKE patterns (null: any text)  $21 before this time
SELECT error_start(d.error_text) AS text, d.generation, min(d.dead_lettered_at) AS first_at
FROM passing AS d
WHERE d.dead_lettered_at < $21::timestamptz
  AND ($20::text[] IS NULL OR d.error_text IS NULL OR d.error_text COLLATE "default" LIKE ANY ($20))
GROUP BY 1, 2
