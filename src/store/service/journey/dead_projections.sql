-- needs: wh_event_store, wh_dead_letters
-- Finds the projection items of these events that became dead letters, using the stream index.
-- $1 events
SELECT DISTINCT d.source_id AS id
FROM wh_dead_letters AS d
WHERE d.stream_id = ANY (ARRAY(SELECT e.stream_id FROM wh_event_store AS e WHERE e.event_id = ANY ($1::uuid[])))
  AND d.source_table = 'wh_perspective_events' AND d.envelope ->> 'event_id' = ANY ($1::uuid[]::text[])
