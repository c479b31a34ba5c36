-- Images that mark dead letters as recovered, as the service's own recovery does (facts §3.1).
WITH given AS MATERIALIZED (
    SELECT d.dead_letter_id AS id, jsonb_build_object(
        'recovery_status', status_code('recovered'),
        'recovered_at', now(),
        'recovery_attempts', d.recovery_attempts + 1,
        'last_recovery_at', now(),
        'retried_on_generations', d.retried_on_generations || d.generation
    ) AS image
    FROM wh_dead_letters AS d
    WHERE d.dead_letter_id = ANY ($dead_letters) AND d.recovered_at IS NULL
)
