-- Keeps the service's scan away from dead letters whose messages are waiting, and also the sweep with which an instance
-- of the same generation starts. After either, nothing would close the dead letter, and a canary could run its message
-- again (facts §16.2).
-- $1 dead letters
UPDATE wh_dead_letters AS d
SET next_recovery_at = 'infinity',
    retried_on_generations = array_remove(d.retried_on_generations, d.generation) || d.generation
WHERE d.dead_letter_id = ANY ($1)
