-- needs: wh_outbox
-- The next rows of the outbox to be searched, newest first: goes before `service/find/having.sql`, and is planned as a part of it.
-- $1 those before this id  $2 so many  $3 the text as a regular expression  $4 the same as JSON writes it
-- $5 those that failed, are parked or wait for a time, or else the others
WITH next AS MATERIALIZED (
    SELECT w.message_id AS id, w.stream_id, w.message_type::text, w.created_at AS at, w.error, w.event_data AS body, w.metadata, w.scope
    FROM wh_outbox AS w
    WHERE w.processed_at IS NULL AND (w.scheduled_for IS NOT NULL) = $5 AND w.message_id < $1
    ORDER BY w.message_id DESC
    LIMIT $2
)
