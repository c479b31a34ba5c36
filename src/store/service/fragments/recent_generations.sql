-- The generations that may be running. No table lists them, so these are all that have recently dead-lettered a
-- message, swept one, or started a canary. The sweep of any other one still takes a dead letter that lists these. The
-- schema's version is no help, because it lacks the commit with which a generation ends (facts §15.5).
WITH newest AS (
    SELECT d.generation,
           -- A replay appends to the list too.
           CASE WHEN d.next_recovery_at IS DISTINCT FROM 'infinity'
               THEN d.retried_on_generations[cardinality(d.retried_on_generations)] END AS last_sweep
    FROM wh_dead_letters AS d
    -- Most ids are UUIDv7s. Random ones would nearly all sort after those.
    WHERE d.dead_letter_id < first_uuid_of_tomorrow() AND is_from_build(d)
    ORDER BY d.dead_letter_id DESC
    LIMIT 200
), recent_generations (generation) AS (
    SELECT generation FROM newest
    UNION
    SELECT last_sweep FROM newest WHERE last_sweep IS NOT NULL
    UNION
    (SELECT c.generation FROM probe_campaigns AS c ORDER BY c.started_at DESC LIMIT 10)
)
