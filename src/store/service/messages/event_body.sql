-- The body of a stored event.
-- $1 event
SELECT e.event_id AS id, e.event_data::text AS body, e.metadata::text AS metadata, e.scope::text AS scope
FROM events AS e
WHERE e.event_id = $1
