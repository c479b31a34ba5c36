-- needs: wh_dead_letters
-- Dead letters that are held for an operation, as service/writes/bulk/reserve.sql notes it.
-- $1 ids  $2 how such a note reads (LIKE)
SELECT d.dead_letter_id AS id FROM wh_dead_letters AS d WHERE d.dead_letter_id = ANY ($1) AND d.operator_notes LIKE $2
