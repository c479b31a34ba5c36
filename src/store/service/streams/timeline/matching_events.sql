-- Finds waiting projection items whose events have the wanted values.
SELECT w.event_work_id AS message_id, w.stream_id
FROM perspective_rows AS w
JOIN events AS e ON e.event_id = w.event_id
WHERE ($stream::uuid IS NULL OR w.stream_id = $stream) AND holds_for_each($wanted_values, event_has_value(e))
LIMIT $limit
