-- Finds the latest generation: the one whose first dead letter is the most recent.
SELECT d.generation
FROM wh_dead_letters AS d
WHERE is_from_build(d)
GROUP BY d.generation
ORDER BY min(d.dead_lettered_at) DESC, d.generation DESC
LIMIT 1
