-- Waiting projection items whose event has these texts in metadata, scope or body.
SELECT w.event_work_id AS message_id, w.stream_id
FROM perspective_rows AS w
JOIN events AS e ON e.event_id = w.event_id
WHERE ($stream::uuid IS NULL OR w.stream_id = $stream) AND NOT EXISTS (
    SELECT FROM jsonb_to_recordset($wanted_values) AS wanted (path text[], value text)
    WHERE e.metadata #>> wanted.path IS DISTINCT FROM wanted.value
      AND e.scope #>> wanted.path IS DISTINCT FROM wanted.value
      AND e.event_data #>> wanted.path IS DISTINCT FROM wanted.value
      AND CASE wanted.path[1] WHEN 'metadata' THEN e.metadata WHEN 'body' THEN e.event_data WHEN 'payload' THEN e.event_data WHEN 'scope' THEN e.scope END
          #>> wanted.path[2:] IS DISTINCT FROM wanted.value
)
LIMIT $limit
