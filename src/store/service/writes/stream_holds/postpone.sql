-- Schedules held rows for a moment later, and returns what they had before. With $with_lease it also leases them until
-- then, even those that the change has postponed itself.
UPDATE {table} AS w
SET scheduled_for = greatest(w.scheduled_for, pause.until),
    instance_id = CASE
        WHEN NOT $with_lease THEN w.instance_id
        WHEN has_aside_mark(w) THEN aside_hold_instance()
        ELSE hold_instance()
    END,
    lease_expiry = CASE WHEN $with_lease THEN pause.until ELSE w.lease_expiry END
FROM (SELECT statement_timestamp() + $seconds::int * interval '1 second' AS until) AS pause,
     (SELECT w.{key} AS id, w.scheduled_for, w.instance_id, w.lease_expiry
      FROM {table} AS w WHERE w.{key} = ANY ($keys) OFFSET 0) AS before
WHERE w.{key} = ANY ($keys) AND w.{key} = before.id AND w.processed_at IS NULL
  AND CASE WHEN $with_lease THEN is_free_of_workers(w) ELSE (w.scheduled_for >= pause.until) IS NOT TRUE END
RETURNING before.*, w.stream_id, pause.until
