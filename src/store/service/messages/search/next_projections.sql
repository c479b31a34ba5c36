-- The next batch of failed projection items to search, newest first, with their events. Items awaiting their first try
-- are found through their event instead. This CTE is prepended to having.sql and planned with it.
-- $1 before this id  $2 limit  $3 the first word as a regular expression  $4 the same, JSON-escaped  $5 parts of all words (LIKE)
WITH next AS NOT MATERIALIZED (
    SELECT w.event_work_id AS id, w.stream_id, w.perspective_name::text AS message_type, w.created_at AS at, w.error,
           jsonb_build_object('p', e.event_data) AS body, NULL::jsonb AS metadata, e.scope
    FROM perspective_rows AS w
    LEFT JOIN events AS e ON e.event_id = w.event_id
    WHERE w.processed_at IS NULL AND w.error IS NOT NULL AND w.event_work_id < $1
    ORDER BY w.event_work_id DESC
    LIMIT $2
)
