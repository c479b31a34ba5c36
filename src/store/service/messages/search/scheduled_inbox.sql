-- Like inbox.sql, for the rows with a schedule. They are usually few, so the search begins with their states.
WITH place AS NOT MATERIALIZED (
    SELECT s.message_id AS id, w.stream_id, w.message_type::text, w.received_at AS at, s.error,
           NULL::text AS notes,
           coalesce(payload_of(w.event_data), w.event_data) AS payload, w.event_data AS body, w.metadata, w.scope
    FROM inbox_states AS s
    CROSS JOIN LATERAL (SELECT * FROM wh_inbox AS w WHERE w.message_id = s.message_id OFFSET 0) AS w
    WHERE is_unprocessed(s) AND s.scheduled_for IS NOT NULL
)
