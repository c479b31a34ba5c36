-- needs: wh_dead_letters, function wh_recover_dead_letter
-- Recovers the trial's dead letter, in schemas since October 2026.
-- $1 dead letter
SELECT coalesce(wh_recover_dead_letter($1, 10000), false) AS done
