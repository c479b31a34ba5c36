-- needs: wh_dead_letters
-- with: service/dead_letters/passing.sql
-- Counts the dead letters that pass the filter.
-- $18 only these ids (null: all)
SELECT count(*) AS count FROM passing AS d WHERE $18::uuid[] IS NULL OR d.dead_letter_id = ANY ($18)
