-- Returns one row for each replayed message that differs from the plan. Values that the dead letter lacks come from
-- other sources.
SELECT found.id, found.wrong
FROM (
    SELECT d.dead_letter_id AS id, CASE
        WHEN w.message_id IS NULL AND is_replaced(d) THEN 'the service dead-lettered its message again'
        WHEN w.message_id IS NULL THEN 'its message is not in the outbox'
        WHEN w.stream_id IS DISTINCT FROM nullif(d.stream_id, nil_uuid()) THEN 'stream_id'
        WHEN w.message_type <> d.message_type THEN 'message_type'
        WHEN w.destination IS DISTINCT FROM d.destination THEN 'destination'
        WHEN w.event_data <> d.envelope -> 'event_data' THEN 'event_data'
        WHEN w.metadata <> nullif(d.envelope -> 'metadata', 'null') THEN 'metadata'
        WHEN w.instance_id IS NOT NULL OR w.processed_at IS NOT NULL THEN 'somebody works on it'
        WHEN greatest(w.scheduled_for, now()) <> greatest(item.scheduled_for, now()) THEN 'scheduled_for'
        WHEN w.attempts <> 0 THEN 'attempts'
        WHEN w.created_at <> item.placed_at THEN 'created_at'
        WHEN item.position IS NOT NULL AND w.emission_position IS DISTINCT FROM item.position THEN 'emission_position'
    END AS wrong
    FROM unnest($dead_letters::uuid[], $placement_times::timestamptz[], $positions::bigint[], $schedules::timestamptz[])
        AS item (dead_letter_id, placed_at, position, scheduled_for)
    CROSS JOIN LATERAL dead_letter_by_id(item.dead_letter_id) AS d
    LEFT JOIN LATERAL (SELECT * FROM outbox_rows AS w WHERE w.message_id = d.source_id OFFSET 0) AS w ON true
) AS found
WHERE found.wrong IS NOT NULL
