-- needs: function release_held_dead_letter_cohort
-- Has the service release the dead letters held for an error, and returns their number.
-- $1 fingerprint  $2 seconds over which it spreads them
SELECT release_held_dead_letter_cohort($1::varchar, $2::int)::bigint AS released
