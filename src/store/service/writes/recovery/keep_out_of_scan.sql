-- Keeps the service's scan away from dead letters whose messages are waiting, and also the sweep with which every
-- instance starts. After either, nothing would close the dead letter, and a canary could run its message again
-- (facts §16.2). The sweep skips a dead letter that lists the instance's generation.
UPDATE wh_dead_letters AS d
SET next_recovery_at = 'infinity', retried_on_generations = retried_on_also(d, recent_generations)
WHERE d.dead_letter_id = ANY ($dead_letters)
