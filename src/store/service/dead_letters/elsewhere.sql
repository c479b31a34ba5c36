-- needs: wh_dead_letters
-- Finds copies of these dead letters in the schema on the search_path.
-- $1 dead letters
SELECT d.dead_letter_id, d.recovered_at IS NOT NULL AS recovered
FROM wh_dead_letters AS d
WHERE d.dead_letter_id = ANY ($1)
