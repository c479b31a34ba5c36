-- Images that imitate the service's generation sweep (facts §3.1) on the dead letters it would take, plus a note.
-- $1 ids  $2 generation  $3 statuses that the sweep leaves alone  $4 actor  $5 text of the note
WITH given AS MATERIALIZED (
    SELECT d.dead_letter_id AS id, jsonb_build_object(
        'recovery_status', 0,
        'next_recovery_at', now(),
        'retried_on_generations', d.retried_on_generations || $2::text,
        'operator_actor', $4::text,
        'operator_notes', coalesce(d.operator_notes || E'\n', '')
            || to_char(now() AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') || ' ' || $4 || ': ' || $5::text
    ) AS image
    FROM wh_dead_letters AS d
    WHERE d.dead_letter_id = ANY ($1)
      AND d.recovered_at IS NULL
      AND d.recovery_status <> ALL ($3::int[])
      AND d.operator_disposition <> 2
      AND $2 <> ALL (d.retried_on_generations)
)
