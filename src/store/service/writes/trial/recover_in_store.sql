-- needs: wh_dead_letters, function wh_recover_dead_letter
-- Recovers the trial's dead letter, in schemas since October 2026. No shape can stand in for a function, so this is
-- a file of its own.
-- $1 dead letter
SELECT coalesce(wh_recover_dead_letter($1, 10000), false) AS done
