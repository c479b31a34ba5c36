-- Gives rows that are set aside a new schedule. Those that get none return, and lose their mark.
UPDATE {table} AS w
SET scheduled_for = change.until, instance_id = NULL,
    lease_expiry = CASE WHEN change.until IS NOT NULL THEN aside_mark() END
FROM unnest($ids::uuid[], $schedules::timestamptz[]) AS change (id, until)
WHERE w.{key} = ANY ($ids) AND w.{key} = change.id AND has_aside_mark(w)
