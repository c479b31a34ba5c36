-- Finds outbox and inbox rows with these values in metadata, scope or body. This is a scan, because documents are not
-- indexed.
SELECT w.message_id, w.stream_id
FROM (
    SELECT o.message_id, o.stream_id, o.metadata, o.scope, o.event_data FROM outbox_rows AS o
    UNION ALL
    SELECT i.message_id, i.stream_id, i.metadata, i.scope, i.event_data FROM inbox_rows AS i
) AS w
WHERE w.stream_id IS NOT NULL AND ($stream::uuid IS NULL OR w.stream_id = $stream) AND NOT EXISTS (
    SELECT FROM jsonb_to_recordset($wanted_values) AS wanted (path text[], value text)
    WHERE w.metadata #>> wanted.path IS DISTINCT FROM wanted.value
      AND w.scope #>> wanted.path IS DISTINCT FROM wanted.value
      AND w.event_data #>> wanted.path IS DISTINCT FROM wanted.value
      AND CASE wanted.path[1] WHEN 'metadata' THEN w.metadata WHEN 'body' THEN w.event_data WHEN 'payload' THEN payload_of(w.event_data) WHEN 'scope' THEN w.scope END
          #>> wanted.path[2:] IS DISTINCT FROM wanted.value
)
LIMIT $limit
