-- needs: wh_dead_letters, function schedule_next_dead_letter_attempt
-- Makes dead letters pending: the service recovers no others. Those that are stay as they are, unless they are to be due now.
-- $1 dead letters  $2 whether they are to be due now
SELECT schedule_next_dead_letter_attempt(d.dead_letter_id, now())
FROM unnest($1::uuid[]) AS item (id)
CROSS JOIN LATERAL (
    SELECT d.dead_letter_id, d.recovery_status FROM wh_dead_letters AS d WHERE d.dead_letter_id = item.id OFFSET 0
) AS d
WHERE $2 OR d.recovery_status <> 0
