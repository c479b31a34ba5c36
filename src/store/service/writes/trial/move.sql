-- needs: wh_outbox, function move_to_dead_letters
-- Moves the trial's row to the dead letters.
-- $1 id for the new dead letter  $2 message id
SELECT move_to_dead_letters($1, 'wh_outbox', $2, 99, 'trial', NULL, 'trial') IS NOT NULL AS done
