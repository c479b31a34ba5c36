-- needs: wh_dead_letters
-- with: service/dead_letters/passing.sql
-- Finds the first dead letter beyond the newest or oldest ones that pass the filter. Only one branch runs.
-- $18 dead letters before it  $19 the newest
(SELECT d.dead_letter_id FROM passing AS d WHERE $19 ORDER BY d.dead_letter_id DESC OFFSET $18::int LIMIT 1)
UNION ALL
(SELECT d.dead_letter_id FROM passing AS d WHERE NOT $19 ORDER BY d.dead_letter_id OFFSET $18::int LIMIT 1)
