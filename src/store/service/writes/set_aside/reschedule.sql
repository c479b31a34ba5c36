-- Gives rows that are set aside a new schedule. Those that get none return, and lose their mark. One that has
-- failed always has a schedule, and filters rely on that.
WITH locked AS MATERIALIZED (
    SELECT change.*
    FROM unnest($ids::uuid[], $schedules::timestamptz[]) AS change (id, until)
    CROSS JOIN LATERAL (SELECT FROM {table} AS w WHERE w.{key} = change.id AND has_aside_mark(w) FOR NO KEY UPDATE) AS w
)
UPDATE {table} AS w
SET scheduled_for = coalesce(locked.until, CASE WHEN has_failed(w) THEN now() END), instance_id = NULL,
    lease_expiry = CASE WHEN locked.until IS NOT NULL THEN aside_mark() END,
    status = CASE WHEN locked.until IS NOT NULL THEN holding_status(w, $lends_bit) ELSE own_status(w) END
FROM locked
-- Without the redundant array, the planner reads the whole table if it looks empty.
WHERE w.{key} = ANY ($ids) AND w.{key} = locked.id
