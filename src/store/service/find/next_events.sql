-- with: service/shapes/events_*.sql
-- The next events to be searched, newest first: goes before `service/find/having.sql`, and is planned as a part of it.
-- $1 those before this id  $2 so many  $3 the text as a regular expression  $4 the same as JSON writes it
, next AS MATERIALIZED (
    SELECT e.event_id AS id, e.stream_id, e.event_type::text AS message_type, e.created_at AS at, NULL::text AS error,
           e.event_data AS body, e.metadata, e.scope
    FROM events AS e
    WHERE e.event_id < $1
    ORDER BY e.event_id DESC
    LIMIT $2
)
