-- Schedules held rows for a moment later, and returns the schedules that they had.
-- $1 keys  $2 seconds
UPDATE {table} AS w SET scheduled_for = pause.until
FROM (SELECT statement_timestamp() + $2::int * interval '1 second' AS until) AS pause,
     (SELECT w.{key} AS id, w.scheduled_for FROM {table} AS w WHERE w.{key} = ANY ($1) OFFSET 0) AS before
WHERE w.{key} = ANY ($1) AND w.{key} = before.id AND w.processed_at IS NULL AND (w.scheduled_for >= pause.until) IS NOT TRUE
RETURNING before.id, w.stream_id, before.scheduled_for, pause.until
