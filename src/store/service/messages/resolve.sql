-- needs: wh_dead_letters
-- Finds the message id of a dead letter.
-- $1 dead letter
SELECT d.source_id AS id FROM wh_dead_letters AS d WHERE d.dead_letter_id = $1
