-- needs: wh_dead_letters
-- Finds unrecovered copies of these dead letters in another schema. Unqualified names refer to that schema.
-- $1 dead letters
SELECT d.dead_letter_id AS id
FROM wh_dead_letters AS d
WHERE d.dead_letter_id = ANY ($1) AND d.recovered_at IS NULL
