-- Leases the due outbox rows that a later wave of a replay waits for, and returns them by id. $1 instance, $2 the offset of
-- a later wave's mark in seconds
WITH claimed AS (
    UPDATE wh_outbox AS w SET instance_id = $1, lease_expiry = now() + interval '10 seconds', attempts = w.attempts + 1
    WHERE w.stream_id IN (SELECT stream_id FROM wh_outbox WHERE scheduled_for - lease_expiry = make_interval(secs => $2))
      AND (w.instance_id IS NULL OR w.lease_expiry < now()) AND w.processed_at IS NULL
      AND NOT EXISTS (
          SELECT FROM wh_outbox AS blocker
          WHERE blocker.stream_id = w.stream_id AND blocker.scheduled_for > now()
            AND (blocker.created_at < w.created_at OR blocker.message_id = w.message_id)
      )
    RETURNING w.message_id
)
SELECT message_id FROM claimed ORDER BY message_id
