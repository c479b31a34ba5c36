-- The rows of the types that keep failing, if they are due or wait for a retry.
--
-- No column has the time of a failure. A row has just failed if it still waits for the service's own retry. One whose
-- schedule an operator has set doesn't count, so that a parked row has to fail again before it is parked again.
, just_failed AS MATERIALIZED (
    SELECT p.message_id, coalesce(p.message_type, p.perspective_name) AS type
    FROM passing AS p
    WHERE has_failed(p) AND has_retry_wait(p)
      AND (
          SELECT true FROM recorded_items AS i
          WHERE i.message_id = p.message_id AND schedule_after(i) = p.scheduled_for
          LIMIT 1
      ) IS NULL
), failing AS MATERIALIZED (
    SELECT f.type FROM just_failed AS f GROUP BY f.type HAVING count(*) >= $min_failures::bigint
)
SELECT p.source_table, p.message_id
FROM passing AS p
WHERE EXISTS (SELECT FROM failing)
  AND coalesce(p.message_type, p.perspective_name) IN (SELECT f.type FROM failing AS f)
  AND (NOT has_own_wait(p) OR p.message_id IN (SELECT f.message_id FROM just_failed AS f))
