-- For each claimed row, in order: whether it failed before, whether it was replayed, and its last error.
-- $1 ids, $2 table
SELECT work.id, work.status & 32768 <> 0 AS failed_before, letter.dead_letter_id IS NOT NULL AS replayed,
       COALESCE(work.error, split_part(letter.error_text, ', last error: ', -1)) AS error,
       COALESCE(NULLIF(letter.failure_reason, 5), work.failure_reason, 99) AS reason
FROM unnest($1::uuid[]) WITH ORDINALITY AS claimed (id, place)
JOIN (SELECT 'wh_outbox' AS source, message_id AS id, status, error, failure_reason, recovered_from_dead_letter_id FROM wh_outbox
      UNION ALL
      SELECT 'wh_inbox', message_id, status, error, failure_reason, recovered_from_dead_letter_id FROM wh_inbox_state
      UNION ALL
      SELECT 'wh_perspective_events', event_work_id, status, error, failure_reason, recovered_from_dead_letter_id
      FROM wh_perspective_events) AS work USING (id)
LEFT JOIN wh_dead_letters AS letter ON letter.dead_letter_id = work.recovered_from_dead_letter_id
WHERE work.source = $2
ORDER BY claimed.place
