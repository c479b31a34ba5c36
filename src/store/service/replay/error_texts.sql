-- needs: wh_dead_letters
-- The errors of dead letters whose message died more than once, to tell whether it died alike.
-- $1 dead letters  $2 length of the error text
SELECT d.dead_letter_id AS id, left(d.error_text, $2) AS text
FROM wh_dead_letters AS d
WHERE d.dead_letter_id = ANY ($1)
