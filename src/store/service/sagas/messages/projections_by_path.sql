-- Finds the waiting projection items whose events name one of these sagas. A stored event has no envelope.
SELECT named.*, nil_uuid() AS dead_letter_id
FROM (
    SELECT text_in_either_case(CASE ($path::text[])[1] WHEN 'payload' THEN e.event_data ELSE e.metadata END, $path) AS saga_id,
           w.event_work_id AS message_id, w.stream_id, 3 AS place, w.created_at AS at
    FROM perspective_rows AS w
    JOIN events AS e ON e.event_id = w.event_id
) AS named
WHERE named.saga_id = ANY ($saga_ids)
LIMIT $limit
