-- needs: wh_dead_letters, function recover_dead_letter
-- $1 dead letter
SELECT coalesce(recover_dead_letter($1), false) AS done
