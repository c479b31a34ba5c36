-- Sets rows aside, and returns their ids. It never waits for a lock.
WITH locked AS MATERIALIZED (
    SELECT follower.*
    FROM unnest($ids::uuid[], $schedules::timestamptz[]) AS follower (id, until)
    CROSS JOIN LATERAL (
        SELECT FROM {table} AS w WHERE w.{key} = follower.id AND can_be_set_aside(w) FOR NO KEY UPDATE SKIP LOCKED
    ) AS w
)
UPDATE {table} AS w
SET scheduled_for = locked.until, instance_id = NULL, lease_expiry = aside_mark(), status = holding_status(w, $lends_bit)
FROM locked
-- Without the redundant array, the planner reads the whole table if it looks empty.
WHERE w.{key} = ANY ($ids) AND w.{key} = locked.id
RETURNING locked.id
