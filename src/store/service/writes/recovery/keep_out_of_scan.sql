-- Keeps the service's scan away from dead letters whose messages are waiting, and also the sweep with which every
-- instance starts. After either, nothing would close the dead letter, and a canary could run its message again
-- (facts §16.2).
--
-- The sweep skips a dead letter that lists the instance's generation. No table says which generations are running, so
-- this adds all that have recently dead-lettered a message, swept one, or started a canary.
WITH newest AS (
    SELECT d.generation,
           -- This statement appends to the list too.
           CASE WHEN d.next_recovery_at IS DISTINCT FROM 'infinity'
               THEN d.retried_on_generations[cardinality(d.retried_on_generations)] END AS last_sweep
    FROM wh_dead_letters AS d
    -- Most ids are UUIDv7s. Random ones would nearly all sort after those.
    WHERE d.dead_letter_id < first_uuid_of_tomorrow()
    ORDER BY d.dead_letter_id DESC
    LIMIT 200
), recent (generation) AS (
    SELECT generation FROM newest
    UNION
    SELECT last_sweep FROM newest WHERE last_sweep IS NOT NULL
    UNION
    (SELECT c.generation FROM wh_dlq_probe_campaigns AS c ORDER BY c.started_at DESC LIMIT 10)
)
UPDATE wh_dead_letters AS d
SET next_recovery_at = 'infinity',
    retried_on_generations = d.retried_on_generations || ARRAY(
        SELECT wanted.generation
        FROM (SELECT generation FROM recent UNION SELECT d.generation) AS wanted
        WHERE array_position(d.retried_on_generations, wanted.generation) IS NULL
        ORDER BY wanted.generation
    )
WHERE d.dead_letter_id = ANY ($dead_letters)
