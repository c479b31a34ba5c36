-- needs: wh_dead_letters
-- The generation that came up last: under which the first dead letter is the youngest of the first ones.
SELECT d.generation
FROM wh_dead_letters AS d
GROUP BY d.generation
ORDER BY min(d.dead_lettered_at) DESC, d.generation DESC
LIMIT 1
