-- needs: wh_event_store, wh_event_body
-- Presents stored events with their bodies in the shape that statements expect. A body comes from the body table or,
-- while the service is still migrating bodies, from the event itself. Columns that some eras lack are unqualified, so
-- they fall back to the nulls in "absent".
WITH events AS NOT MATERIALIZED (
    SELECT event.*
    FROM (
        SELECT NULL::bigint AS commit_sequence, NULL::int AS flags, NULL::jsonb AS event_data, NULL::jsonb AS metadata
    ) AS absent
    CROSS JOIN LATERAL (
        SELECT e.event_id, e.stream_id, e.event_type, e.version, e.created_at, e.scope, e.commit_sequence, e.flags,
               coalesce(b.event_data, e.event_data) AS event_data, coalesce(b.metadata, e.metadata) AS metadata
        FROM (
            SELECT s.event_id, s.stream_id, s.event_type, s.version, s.created_at, s.scope, commit_sequence, flags,
                   event_data, metadata
            FROM wh_event_store AS s
        ) AS e
        LEFT JOIN wh_event_body AS b ON b.event_id = e.event_id
    ) AS event
)
