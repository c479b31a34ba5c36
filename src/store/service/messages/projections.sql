-- needs: wh_perspective_events
-- Finds the projection work rows of an event.
-- $1 stream  $2 event
SELECT w.event_work_id AS id FROM perspective_rows AS w WHERE w.stream_id = $1 AND w.event_id = $2
