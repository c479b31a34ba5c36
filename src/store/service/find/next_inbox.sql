-- with: service/shapes/inbox_*.sql
-- The next rows of the inbox to be searched, newest first: goes before `service/find/having.sql`, and is planned as a part of it. One
-- without its state waits for ever (facts §1.3), and is searched like any that waits.
-- $1 those before this id  $2 so many  $3 the text as a regular expression  $4 the same as JSON writes it
-- $5 those that failed, are parked or wait for a time, or else the others
, next AS MATERIALIZED (
    SELECT w.message_id AS id, w.stream_id, w.message_type::text, w.received_at AS at, w.error, w.event_data AS body, w.metadata, w.scope
    FROM inbox_rows AS w
    WHERE w.processed_at IS NULL AND (w.scheduled_for IS NOT NULL) = $5 AND w.message_id < $1
    ORDER BY w.message_id DESC
    LIMIT $2
)
