-- The candidates for a canary, with their errors. Only the first member of a stream qualifies, which preserves order.
-- Streams from an earlier canary come last, because its failures may block them. A stream that waits for the
-- application's time is left out.
SELECT m.ordinal, error_start(d.error_text) AS text
FROM whizbang_operator.members AS m
LEFT JOIN wh_dead_letters AS d ON d.dead_letter_id = m.id
WHERE m.operation_id = $operation
  AND NOT EXISTS (
      SELECT FROM whizbang_operator.members AS e
      WHERE e.operation_id = $operation AND e.ordinal = m.ordinal - 1 AND e.stream_id = m.stream_id
  )
  AND (m.stream_id IN (
      SELECT i.stream_id FROM whizbang_operator.items AS i
      WHERE i.operation_id = $operation AND i.ordinal < 0 AND has_kept_schedule(i)
  )) IS NOT TRUE
ORDER BY m.stream_id IN (
        SELECT i.stream_id FROM whizbang_operator.items AS i
        WHERE i.operation_id = $operation AND i.ordinal < 0 AND i.stream_id IS NOT NULL
    ) IS TRUE, m.ordinal
