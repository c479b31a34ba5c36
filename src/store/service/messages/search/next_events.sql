-- The next batch of events to search, newest first. This CTE is prepended to having.sql and planned with it.
-- $1 before this id  $2 limit  $3 the first word as a regular expression  $4 the same, JSON-escaped  $5 parts of all words (LIKE)
WITH next AS NOT MATERIALIZED (
    SELECT e.event_id AS id, e.stream_id, e.event_type::text AS message_type, e.created_at AS at, NULL::text AS error,
           e.event_data AS body, e.metadata, e.scope
    FROM events AS e
    WHERE e.event_id < $1
    ORDER BY e.event_id DESC
    LIMIT $2
)
