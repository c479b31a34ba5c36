-- needs: wh_dead_letters
-- with: service/dead_letters/passing.sql
-- Finds the first dead letter beyond the newest ones that pass the filter.
-- $18 dead letters before it
SELECT d.dead_letter_id FROM passing AS d ORDER BY d.dead_letter_id DESC OFFSET $18::int LIMIT 1
