-- needs: wh_dead_letters
-- with: service/dead_letters/passing.sql
-- How many dead letters pass.
-- $18 only these of them
SELECT count(*) AS count FROM passing AS d WHERE $18::uuid[] IS NULL OR d.dead_letter_id = ANY ($18)
