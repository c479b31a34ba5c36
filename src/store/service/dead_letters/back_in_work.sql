-- Finds the dead letters whose message is already in the table that recovery would put it into.
SELECT d.dead_letter_id AS id, has_refused_row(d) AS was_refused
FROM wh_dead_letters AS d
WHERE d.dead_letter_id = ANY ($dead_letters)
  AND is_in_work_table(d)
