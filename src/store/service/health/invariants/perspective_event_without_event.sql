-- Finds waiting perspective events whose event is missing. They are leased repeatedly without an error (facts §4). The
-- sink for collective events is excluded, because it does not project a single event.
SELECT w.event_work_id::text AS key,
       jsonb_build_object(
           'stream_id', w.stream_id, 'perspective_name', w.perspective_name, 'event_id', w.event_id, 'created_at', w.created_at
       ) AS details
FROM perspective_rows AS w
WHERE w.processed_at IS NULL AND w.created_at < now() - interval '5 minutes'
  AND NOT is_collective(w)
  AND NOT EXISTS (SELECT FROM wh_event_store AS e WHERE e.event_id = w.event_id)
ORDER BY w.created_at, w.event_work_id
LIMIT $limit
