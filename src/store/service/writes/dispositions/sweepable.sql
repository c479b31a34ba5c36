-- The dead letters among the ids that the service's generation sweep would take (facts §3.1).
SELECT d.dead_letter_id AS id
FROM wh_dead_letters AS d
WHERE d.dead_letter_id = ANY ($ids)
  AND is_sweepable(d, $generation)
