-- needs: wh_outbox
-- The outbox message that has waited longest although it can run.
SELECT w.message_id, w.created_at AS since
FROM (SELECT NULL::text AS coalesce_group) AS absent
CROSS JOIN LATERAL (
    SELECT w.message_id, w.created_at
    FROM wh_outbox AS w
    WHERE w.processed_at IS NULL AND coalesce_group IS NULL
      AND (w.instance_id IS NULL OR w.lease_expiry < now())
      AND (w.scheduled_for IS NULL OR w.scheduled_for <= now())
) AS w
ORDER BY w.created_at, w.message_id
LIMIT 1
