-- Images that imitate the service's generation sweep (facts §3.1) on the dead letters it would take, plus a note.
WITH given AS MATERIALIZED (
    SELECT d.dead_letter_id AS id, jsonb_build_object(
        'recovery_status', status_code('pending'),
        'next_recovery_at', now(),
        'retried_on_generations', d.retried_on_generations || $generation::text,
        'operator_actor', $actor::text,
        'operator_notes', append_note(d, $actor, $note::text)
    ) AS image
    FROM wh_dead_letters AS d
    WHERE d.dead_letter_id = ANY ($ids)
      AND is_sweepable(d, $generation)
)
