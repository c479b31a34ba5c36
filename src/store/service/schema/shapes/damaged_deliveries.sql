-- The damaged messages that have left the outbox, and were neither dead-lettered again nor promoted.
SELECT r.dead_letter_id
FROM damaged_letters AS r
WHERE (SELECT true FROM outbox_rows AS w WHERE w.message_id = r.source_id AND is_unprocessed(w)) IS NULL
  AND NOT EXISTS (
      SELECT FROM wh_dead_letters AS newer
      WHERE newer.source_table = 'wh_outbox' AND newer.source_id = r.source_id AND newer.dead_lettered_at > r.dead_lettered_at
  )
  AND (
      SELECT count(*) FILTER (WHERE o.action = 'promote') <= count(*) FILTER (WHERE o.parameters ->> 'undoes' = 'promote')
      FROM recorded_items AS i
      JOIN recorded_operations AS o ON o.operation_id = i.operation_id
      WHERE i.message_id = r.source_id AND i.result = 'done' AND o.started_at > r.recovered_at
  )
