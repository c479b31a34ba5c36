-- needs: wh_perspective_events, wh_event_store
-- Waiting perspective events whose event is missing: leased again and again without an error (facts §4). The sink of
-- collective events is no projection of one.
-- $1 limit
SELECT w.event_work_id::text AS key,
       jsonb_build_object(
           'stream_id', w.stream_id, 'perspective_name', w.perspective_name, 'event_id', w.event_id, 'created_at', w.created_at
       ) AS details
FROM wh_perspective_events AS w
WHERE w.processed_at IS NULL AND w.created_at < now() - interval '5 minutes'
  AND w.perspective_name <> '__collective__'
  AND NOT EXISTS (SELECT FROM wh_event_store AS e WHERE e.event_id = w.event_id)
ORDER BY w.created_at, w.event_work_id
LIMIT $1
