-- Makes rows wait in later waves, or renews that. It never waits for a lock.
WITH locked AS MATERIALIZED (
    SELECT asked.id, statement_timestamp() + asked.seconds * interval '1 second' AS until
    FROM unnest($ids::uuid[], $waits::float8[]) AS asked (id, seconds)
    CROSS JOIN LATERAL (
        SELECT FROM wh_outbox AS w
        WHERE w.message_id = asked.id AND (could_be_claimed(w) OR is_in_wave(w))
        FOR NO KEY UPDATE SKIP LOCKED
    ) AS w
)
UPDATE wh_outbox AS w SET scheduled_for = locked.until, instance_id = NULL, lease_expiry = wave_mark(locked.until)
FROM locked
-- Without the redundant array, the planner reads the whole table if it looks empty.
WHERE w.message_id = ANY ($ids) AND w.message_id = locked.id
