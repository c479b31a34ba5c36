-- The rows that wait in some streams of the outbox, in their order.
SELECT w.stream_id, w.message_id AS id, CASE WHEN $with_types THEN w.message_type::text END AS message_type,
       CASE
           WHEN is_in_wave(w) THEN 'in-wave'
           WHEN NOT is_free_of_workers(w) THEN 'running'
           WHEN is_scheduled_ahead(w) THEN 'postponed'
           ELSE 'due'
       END AS state,
       has_failed(w) AS has_failed,
       CASE WHEN is_in_wave(w) THEN greatest(extract(epoch FROM w.scheduled_for - now()), 0) ELSE 0 END::float8 AS seconds_left
FROM outbox_rows AS w
WHERE w.stream_id = ANY ($streams) AND is_in_line(w)
ORDER BY w.stream_id, w.created_at, w.message_id
