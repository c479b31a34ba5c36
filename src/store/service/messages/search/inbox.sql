-- The inbox rows, for candidates.sql. A row without state (facts §1.3) has no schedule.
WITH place AS NOT MATERIALIZED (
    SELECT w.message_id AS id, w.stream_id, w.message_type::text, w.received_at AS at, w.error,
           NULL::text AS notes,
           coalesce(payload_of(w.event_data), w.event_data) AS payload, w.event_data AS body, w.metadata, w.scope
    FROM inbox_rows AS w
    WHERE w.processed_at IS NULL AND (w.scheduled_for IS NOT NULL) = $is_scheduled
)
