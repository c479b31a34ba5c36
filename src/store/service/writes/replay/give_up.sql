-- needs: wh_dead_letters, function mark_dead_letter_permanently_failed
-- Gives up the dead letters that a replay supersedes.
-- $1 dead letters
SELECT mark_dead_letter_permanently_failed(given_up.id) FROM unnest($1::uuid[]) AS given_up (id)
