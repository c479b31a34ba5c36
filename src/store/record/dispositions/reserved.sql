-- needs: wh_dead_letters
-- Reserved dead letters, recognised by the note from service/writes/bulk/reserve.sql.
-- $1 ids  $2 pattern of the note (LIKE)
SELECT d.dead_letter_id AS id FROM wh_dead_letters AS d WHERE d.dead_letter_id = ANY ($1) AND d.operator_notes LIKE $2
