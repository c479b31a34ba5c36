-- The inbox rows without a schedule, for candidates.sql. That includes rows without state (facts §1.3). With the
-- statistics of a drained queue, a plain join would read all states for each message.
WITH place AS NOT MATERIALIZED (
    SELECT w.message_id AS id, w.stream_id, w.message_type::text, w.received_at AS at, s.error,
           NULL::text AS notes,
           coalesce(payload_of(w.event_data), w.event_data) AS payload, w.event_data AS body, w.metadata, w.scope
    FROM wh_inbox AS w
    LEFT JOIN LATERAL (SELECT * FROM inbox_states AS s WHERE s.message_id = w.message_id OFFSET 0) AS s ON true
    WHERE s.processed_at IS NULL AND s.scheduled_for IS NULL
)
