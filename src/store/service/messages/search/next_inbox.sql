-- The next batch of inbox rows to search, newest first. A row without state (facts §1.3) has no schedule, so it is
-- searched when $6 is false. This CTE is prepended to having.sql and planned with it.
-- $1 before this id  $2 limit  $3 the first word as a regular expression  $4 the same, JSON-escaped  $5 parts of all words (LIKE)
-- $6 true: failed, parked or scheduled rows; false: all others
WITH next AS NOT MATERIALIZED (
    SELECT w.message_id AS id, w.stream_id, w.message_type::text, w.received_at AS at, w.error, w.event_data AS body, w.metadata, w.scope
    FROM inbox_rows AS w
    WHERE w.processed_at IS NULL AND (w.scheduled_for IS NOT NULL) = $6 AND w.message_id < $1
    ORDER BY w.message_id DESC
    LIMIT $2
)
