-- Like inbox.sql, for the rows with a schedule and the messages that wait for a lock. They are usually few, so the
-- search begins with their states.
WITH place AS NOT MATERIALIZED (
    SELECT s.message_id AS id, w.stream_id, w.message_type::text, w.received_at AS at, s.error,
           NULL::text AS notes,
           coalesce(payload_of(w.event_data), w.event_data) AS payload, w.event_data AS body, w.metadata, w.scope
    FROM inbox_states AS s
    CROSS JOIN LATERAL (SELECT * FROM wh_inbox AS w WHERE w.message_id = s.message_id OFFSET 0) AS w
    WHERE is_unprocessed(s) AND s.scheduled_for IS NOT NULL
    UNION ALL
    SELECT w.parked_message_id, w.stream_id, saved.message_type, w.requested_at, NULL, NULL,
           coalesce(payload_of(saved.event_data), saved.event_data), saved.event_data, saved.metadata, saved.scope
    FROM lock_waiters AS w,
         jsonb_to_record(w.parked_message -> 'inbox_row') AS saved (message_type text, event_data jsonb, metadata jsonb, scope jsonb)
    WHERE w.parked_message_id IS NOT NULL
)
