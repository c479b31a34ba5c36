-- The dead letter columns that operators and recovery change. An undo uses them to detect later changes.
SELECT d.dead_letter_id AS id, d.next_recovery_at, jsonb_build_object(
        'recovery_status', d.recovery_status, 'recovery_attempts', d.recovery_attempts, 'recovered_at', d.recovered_at,
        'next_recovery_at', d.next_recovery_at, 'operator_disposition', d.operator_disposition,
        'operator_actor', d.operator_actor, 'operator_notes', d.operator_notes,
        'retried_on_generations', d.retried_on_generations)
       || if_marks_holds(jsonb_build_object('held_by_operator', d.held_by_operator), '{}'::jsonb) AS state
FROM wh_dead_letters AS d
WHERE d.dead_letter_id = ANY ($ids)
