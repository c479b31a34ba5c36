-- Schedules recovery of the dead letters that are still in the expected state, and returns their ids.
SELECT d.dead_letter_id AS id,
       schedule_next_dead_letter_attempt(d.dead_letter_id, coalesce(expected.next_at, now()))
FROM unnest($ids::uuid[], $expected_statuses::int[], $expected_dispositions::int[], $due_times::timestamptz[])
    AS expected (id, status, disposition, next_at)
JOIN wh_dead_letters AS d ON d.dead_letter_id = expected.id
WHERE d.recovered_at IS NULL
  AND d.recovery_status = expected.status
  AND d.operator_disposition = expected.disposition
