-- The rows that have just failed, if their type may have enough of those or is paused.
--
-- No column has the time of a failure. A row has just failed if it still waits for the service's own retry. One whose
-- schedule an operator has set doesn't count, so that a parked row has to fail again before it is parked again. A park doesn't
-- pause a projection (facts §18.4).
, just_failed AS (
    SELECT p.source_table, p.message_id, queued_type_of(p) AS type, p.tenant, p.tries, error_start(p.error) AS error,
           count(*) OVER (PARTITION BY queued_type_of(p)) AS type_count
    FROM passing AS p
    WHERE p.source_table <> 'wh_perspective_events' AND is_backing_off(p)
      AND (
          SELECT true FROM recorded_items AS i
          WHERE i.message_id = p.message_id AND keeps_schedule(p.scheduled_for, schedule_after(i))
          LIMIT 1
      ) IS NULL
)
SELECT f.source_table, f.message_id, f.type, f.tenant, f.error, coalesce(f.tries, 0) AS attempts,
       (first_pause_end_of(f, $service)) IS NOT NULL AS was_paused
FROM just_failed AS f
WHERE f.type_count >= $min_rows::bigint OR f.type = ANY ($paused_types::text[])
