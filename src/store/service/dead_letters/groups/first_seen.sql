-- Lists the distinct error texts that match any pattern, and when each first appeared in each generation.
-- $23 LIKE patterns (null: any text)  $24 before this time
SELECT error_start(d.error_text) AS text, d.generation, min(d.dead_lettered_at) AS first_at
FROM passing AS d
WHERE d.dead_lettered_at < $24::timestamptz
  AND ($23::text[] IS NULL OR d.error_text IS NULL OR d.error_text COLLATE "default" LIKE ANY ($23))
GROUP BY 1, 2
