-- Holds the dead letters that are still in the expected state, and returns their ids.
SELECT d.dead_letter_id AS id, mark_dead_letter_holding(d.dead_letter_id)
FROM unnest($ids::uuid[], $expected_statuses::int[], $expected_dispositions::int[])
    AS expected (id, status, disposition)
JOIN wh_dead_letters AS d ON d.dead_letter_id = expected.id
WHERE d.recovered_at IS NULL
  AND d.recovery_status = expected.status
  AND d.operator_disposition = expected.disposition
