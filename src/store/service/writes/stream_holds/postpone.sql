-- Schedules held rows for a moment later, and returns what they had before. With $with_lease it also leases them until
-- then, even those that the change has postponed itself.
WITH postponed AS (
    UPDATE {table} AS w
    SET scheduled_for = greatest(w.scheduled_for, pause.until), status = holding_status(w, $lends_bit),
        instance_id = CASE
            WHEN NOT $with_lease THEN w.instance_id
            WHEN has_aside_mark(w) THEN aside_hold_instance()
            ELSE hold_instance()
        END,
        lease_expiry = CASE WHEN $with_lease THEN pause.until ELSE w.lease_expiry END
    FROM (SELECT statement_timestamp() + $seconds::int * interval '1 second' AS until) AS pause
    WHERE w.{key} = ANY ($keys) AND is_unprocessed(w)
      AND CASE WHEN $with_lease THEN is_free_of_workers(w) ELSE (w.scheduled_for >= pause.until) IS NOT TRUE END
    RETURNING w.{key} AS id, pause.until
)
-- This reads the rows as they were before the update. IS TRUE makes the test a hash, where a join might compare all pairs.
SELECT w.{key} AS id, w.scheduled_for, w.instance_id, w.lease_expiry, w.status, w.stream_id,
       (SELECT p.until FROM postponed AS p LIMIT 1) AS until
FROM {table} AS w
WHERE w.{key} = ANY ($keys) AND w.{key} IN (SELECT p.id FROM postponed AS p) IS TRUE
