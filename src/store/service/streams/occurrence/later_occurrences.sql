-- How many later occurrences of a schedule wait in the stream.
SELECT count(*) AS later
FROM outbox_rows AS w
WHERE w.stream_id = $stream AND w.processed_at IS NULL AND w.published_at IS NULL AND w.created_at > $head_created_at
  AND EXISTS (
      SELECT FROM jsonb_each_text(CASE WHEN jsonb_typeof(w.metadata) = 'object' THEN w.metadata END) AS entry
      WHERE lower(entry.key) = 'scheduleid' AND lower(entry.value) = lower($schedule)
  )
