-- Makes dead letters pending, because the service recovers no others. Pending ones change only if $2 is set.
-- $1 dead letters  $2 make them due now
SELECT schedule_next_dead_letter_attempt(d.dead_letter_id, now())
FROM unnest($1::uuid[]) AS item (id)
CROSS JOIN LATERAL (
    SELECT d.dead_letter_id, d.recovery_status FROM wh_dead_letters AS d WHERE d.dead_letter_id = item.id OFFSET 0
) AS d
WHERE $2 OR d.recovery_status <> 0
