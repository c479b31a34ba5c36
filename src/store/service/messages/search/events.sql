-- The stored events, for candidates.sql.
WITH place AS NOT MATERIALIZED (
    SELECT e.event_id AS id, e.stream_id, e.event_type::text AS message_type, e.created_at AS at, NULL::text AS error,
           NULL::text AS notes,
           e.event_data AS payload, e.event_data AS body, e.metadata, e.scope
    FROM events AS e
)
