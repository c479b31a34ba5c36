-- needs: wh_dead_letters
-- Reads error texts, to check whether a message that died more than once died the same way.
-- $1 dead letters  $2 length of the error text
SELECT d.dead_letter_id AS id, left(d.error_text, $2) AS text
FROM wh_dead_letters AS d
WHERE d.dead_letter_id = ANY ($1)
