-- Schedules held rows for a moment later, and returns the schedules that they had.
UPDATE {table} AS w SET scheduled_for = pause.until
FROM (SELECT statement_timestamp() + $seconds::int * interval '1 second' AS until) AS pause,
     (SELECT w.{key} AS id, w.scheduled_for FROM {table} AS w WHERE w.{key} = ANY ($keys) OFFSET 0) AS before
WHERE w.{key} = ANY ($keys) AND w.{key} = before.id AND w.processed_at IS NULL
  AND (w.scheduled_for >= pause.until) IS NOT TRUE
RETURNING before.id, w.stream_id, before.scheduled_for, pause.until
