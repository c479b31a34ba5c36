-- needs: wh_event_store, wh_perspective_events
-- Finds which ids are events, with the projection work rows of each.
-- $1 ids
SELECT e.event_id AS id, w.event_work_id AS related, w.perspective_name::text AS name
FROM wh_event_store AS e
LEFT JOIN perspective_rows AS w ON w.stream_id = e.stream_id AND w.event_id = e.event_id
WHERE e.event_id = ANY ($1)
ORDER BY e.event_id, w.perspective_name, w.event_work_id
