-- Stored events with their bodies. A body comes from the body table or, while the service is still migrating bodies,
-- from the event itself.
SELECT e.event_id, e.stream_id, e.event_type, e.version, e.created_at, e.scope, e.commit_sequence, e.flags,
       coalesce(b.event_data, e.event_data) AS event_data, coalesce(b.metadata, e.metadata) AS metadata
FROM event_rows AS e
LEFT JOIN wh_event_body AS b ON b.event_id = e.event_id
