-- Finds outbox and inbox rows with these values in metadata, scope or body. This is a scan, because documents are not
-- indexed.
SELECT w.message_id, w.stream_id
FROM (
    SELECT o.message_id, o.stream_id, o.metadata, o.scope, o.event_data FROM outbox_rows AS o
    UNION ALL
    SELECT i.message_id, i.stream_id, i.metadata, i.scope, i.event_data FROM inbox_rows AS i
) AS w
WHERE w.stream_id IS NOT NULL AND ($stream::uuid IS NULL OR w.stream_id = $stream)
  AND holds_for_each($wanted_values, message_has_value(w))
LIMIT $limit
