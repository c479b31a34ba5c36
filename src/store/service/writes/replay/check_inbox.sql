-- Like check_outbox.sql, for the inbox, whose positions the service assigns. It reads a row and its state apart,
-- because it also checks that the two agree.
SELECT found.id, found.wrong
FROM (
    SELECT d.dead_letter_id AS id, CASE
        WHEN w.message_id IS NULL THEN 'its message is not in the inbox'
        WHEN s.message_id IS NULL THEN 'its row in wh_inbox_state is missing'
        WHEN w.stream_id IS DISTINCT FROM d.sent_stream_id
            OR s.stream_id IS DISTINCT FROM w.stream_id THEN 'stream_id'
        WHEN w.message_type COLLATE "default" <> d.sent_type THEN 'message_type'
        WHEN w.event_data <> d.envelope -> 'event_data' THEN 'event_data'
        WHEN w.metadata <> nullif(d.envelope -> 'metadata', 'null') AND NOT lacks_metadata(d) THEN 'metadata'
        WHEN s.instance_id IS NOT NULL OR s.processed_at IS NOT NULL THEN 'somebody works on it'
        WHEN s.scheduled_for > now() THEN 'scheduled_for'
        WHEN s.attempts <> 0 THEN 'attempts'
        WHEN w.received_at <> item.placed_at OR s.received_at <> item.placed_at THEN 'received_at'
    END AS wrong
    FROM unnest($dead_letters::uuid[], $placement_times::timestamptz[]) AS item (dead_letter_id, placed_at)
    CROSS JOIN LATERAL sent_letter_by_id(item.dead_letter_id) AS d
    LEFT JOIN LATERAL (SELECT * FROM inbox_rows AS w WHERE w.message_id = d.source_id OFFSET 0) AS w ON true
    LEFT JOIN LATERAL (SELECT * FROM inbox_states AS s WHERE s.message_id = d.source_id OFFSET 0) AS s ON true
) AS found
WHERE found.wrong IS NOT NULL
