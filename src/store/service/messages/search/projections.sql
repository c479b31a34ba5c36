-- The failed projection items with their events, for candidates.sql. Items that await their first try are found through
-- their event instead.
WITH place AS NOT MATERIALIZED (
    SELECT w.event_work_id AS id, w.stream_id, w.perspective_name::text AS message_type, w.created_at AS at, w.error,
           NULL::text AS notes,
           e.event_data AS payload, jsonb_build_object('p', e.event_data) AS body, NULL::jsonb AS metadata, e.scope
    FROM perspective_rows AS w
    LEFT JOIN events AS e ON e.event_id = w.event_id
    WHERE is_unprocessed(w) AND w.error IS NOT NULL
)
