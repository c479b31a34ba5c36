-- The dead letters among the ids that the service's generation sweep would take (facts §3.1).
SELECT d.dead_letter_id AS id
FROM wh_dead_letters AS d
WHERE d.dead_letter_id = ANY ($ids)
  AND d.recovered_at IS NULL
  AND d.recovery_status <> ALL ($skipped_statuses::int[])
  AND d.operator_disposition <> 2
  AND $generation <> ALL (d.retried_on_generations)
