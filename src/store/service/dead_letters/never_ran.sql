-- needs: wh_dead_letters
-- The dead letters among these that maintenance marked as recovered without running them (facts §1.17).
-- $1 ids
SELECT d.dead_letter_id AS id
FROM wh_dead_letters AS d
WHERE d.dead_letter_id = ANY ($1) AND d.operator_notes ~ '(?n)^auto-settled by maintenance'
