-- needs: wh_dead_letters
-- Finds the projection dead letters of an event, using the stream index.
-- $1 stream  $2 event
SELECT DISTINCT d.source_id AS id
FROM wh_dead_letters AS d
WHERE d.stream_id = $1 AND d.source_table = 'wh_perspective_events' AND d.envelope ->> 'event_id' = $2::uuid::text
