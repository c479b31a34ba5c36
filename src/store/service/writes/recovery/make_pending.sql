-- Makes dead letters pending, because the service recovers no others. Pending ones change only if $due_now is set.
SELECT schedule_next_dead_letter_attempt(d.dead_letter_id, now())
FROM unnest($dead_letters::uuid[]) AS item (id)
CROSS JOIN LATERAL (
    SELECT d.dead_letter_id, d.recovery_status FROM wh_dead_letters AS d WHERE d.dead_letter_id = item.id OFFSET 0
) AS d
WHERE $due_now OR NOT has_recovery_status(d, 'pending')
