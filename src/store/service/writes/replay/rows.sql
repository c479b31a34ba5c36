-- The work rows for replayed dead letters, in stream order. Each table takes the columns that it has. A projection item
-- is positioned by its event, not by its time.
, given AS MATERIALIZED (
    SELECT r.source_id AS id,
        jsonb_build_object('partition_number', r.partition_number)
        || r.known
        || jsonb_build_object(
            'message_id', r.source_id, 'destination', r.destination, 'message_type', r.message_type,
            'event_data', coalesce(r.envelope -> 'event_data', (SELECT e.event_data FROM events AS e WHERE e.event_id = r.source_id)),
            'metadata', r.metadata,
            'event_work_id', r.source_id, 'event_id', r.envelope -> 'event_id',
            'perspective_name', projection_of(r),
            'stream_id', r.stream_id, 'created_at', r.placed_at, 'received_at', r.placed_at, 'status', r.status,
            'attempts', 0, 'failures', 0, 'priority', r.priority,
            'failure_reason', CASE WHEN NOT is_projection_item(r) THEN reason_code('unknown') END
        ) AS image
    FROM replayed AS r
    ORDER BY r.stream_id, r.perspective_name, r.envelope ->> 'event_id', r.placed_at, r.source_id
)
