-- Reads events and whether their bodies exist.
SELECT e.event_id, e.stream_id, e.event_type::text, e.version, e.created_at, e.commit_sequence, e.flags,
       e.event_data IS NOT NULL AS has_body
FROM events AS e
WHERE e.event_id = ANY ($events)
