-- needs: wh_dlq_probe_campaigns, wh_dead_letters
-- The cohort as the service's campaigns see it: held dead letters with this fingerprint and no operator decision (facts
-- §2).
-- $1 fingerprint
SELECT d.dead_letter_id AS id
FROM wh_dead_letters AS d
WHERE d.error_fingerprint = $1::text AND d.recovered_at IS NULL AND d.recovery_status = 2
  AND d.operator_disposition NOT IN (2, 3)
ORDER BY d.dead_letter_id
