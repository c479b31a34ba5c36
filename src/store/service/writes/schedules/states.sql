-- The state rows that inbox rows lack, without which nothing can claim them (facts §1.3).
WITH given AS (
    SELECT w.message_id AS id, jsonb_build_object(
        'message_id', w.message_id, 'stream_id', w.stream_id, 'received_at', w.received_at, 'priority', w.priority,
        'is_event', w.is_event, 'scheduled_for', change.scheduled_for,
        'partition_number', compute_partition(nullif(w.stream_id, nil_uuid()))
    ) AS image
    FROM unnest($ids::uuid[], $schedules::timestamptz[]) AS change (id, scheduled_for)
    JOIN wh_inbox AS w ON w.message_id = change.id
)
