-- Finds work rows still parked after the end of our park. Their schedule and attempts show that nothing has touched
-- them since.
SELECT DISTINCT ON (w.name, w.id)
       w.id::text AS key,
       jsonb_build_object(
           'table', w.name, 'stream_id', w.stream_id, 'until', w.scheduled_for, 'operation_id', o.operation_id,
           'parked_by', o.actor
       ) AS details
FROM whizbang_operator.operations AS o
JOIN whizbang_operator.items AS i ON i.operation_id = o.operation_id
JOIN work AS w ON w.id = i.message_id AND w.name = i.source_table
WHERE o.action = 'park' AND o.service = $service AND i.result = 'done'
  AND w.processed_at IS NULL AND w.instance_id IS NULL AND w.scheduled_for < now() - interval '5 minutes'
  AND w.scheduled_for = wait_end_of(i)
  AND w.attempts = (i.before ->> 'attempts')::int
ORDER BY w.name, w.id, o.started_at DESC
LIMIT $limit
