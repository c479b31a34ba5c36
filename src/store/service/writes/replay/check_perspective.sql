-- Like check_outbox.sql, for projections. An item's position is that of its event.
SELECT found.id, found.wrong
FROM (
    SELECT d.dead_letter_id AS id, CASE
        WHEN w.event_work_id IS NULL THEN 'its item is not in the projection'
        WHEN w.stream_id IS DISTINCT FROM d.stream_id THEN 'stream_id'
        WHEN w.event_id::text IS DISTINCT FROM lower(d.envelope ->> 'event_id') THEN 'event_id'
        WHEN w.instance_id IS NOT NULL OR w.processed_at IS NOT NULL THEN 'somebody works on it'
        WHEN w.scheduled_for > now() THEN 'scheduled_for'
        WHEN w.attempts <> 0 THEN 'attempts'
    END AS wrong
    FROM unnest($dead_letters::uuid[]) AS item (dead_letter_id)
    CROSS JOIN LATERAL dead_letter_by_id(item.dead_letter_id) AS d
    LEFT JOIN LATERAL (SELECT * FROM perspective_rows AS w WHERE w.event_work_id = d.source_id OFFSET 0) AS w ON true
) AS found
WHERE found.wrong IS NOT NULL
