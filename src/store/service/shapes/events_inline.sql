-- needs: wh_event_store
-- lacks: wh_event_body
-- Like events_apart.sql, for schemas that store the body in the event's row.
WITH events AS NOT MATERIALIZED (
    SELECT event.*
    FROM (
        SELECT NULL::bigint AS commit_sequence, NULL::int AS flags, NULL::jsonb AS event_data, NULL::jsonb AS metadata
    ) AS absent
    CROSS JOIN LATERAL (
        SELECT e.event_id, e.stream_id, e.event_type, e.version, e.created_at, e.scope, commit_sequence, flags,
               event_data, metadata
        FROM wh_event_store AS e
    ) AS event
)
