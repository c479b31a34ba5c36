-- Lists the distinct error texts that match any pattern, and when each first appeared in each generation.
SELECT error_start(d.error_text) AS text, d.generation, min(d.dead_lettered_at) AS first_at
FROM passing AS d
WHERE d.dead_lettered_at < $before::timestamptz
  AND ($patterns::text[] IS NULL OR d.error_text IS NULL OR d.error_text COLLATE "default" LIKE ANY ($patterns))
GROUP BY 1, 2
