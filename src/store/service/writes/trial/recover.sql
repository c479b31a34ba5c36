-- needs: wh_dead_letters, function recover_dead_letter
-- Recovers the trial's dead letter, in schemas from before October 2026.
-- $1 dead letter
SELECT coalesce(recover_dead_letter($1), false) AS done
