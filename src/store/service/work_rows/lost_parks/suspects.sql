-- The rows that should still be parked according to the audit log, and may not be, or may not hold their streams.
--
-- A worker's late report comes within minutes, so parks without an end are read only for a day. A breaker repairs its own
-- pauses.
SELECT DISTINCT w.id
FROM readable_operations AS o
JOIN readable_items AS i ON i.operation_id = o.operation_id
CROSS JOIN LATERAL (SELECT * FROM work AS w WHERE w.id = i.message_id AND is_unprocessed(w) OFFSET 0) AS w
WHERE o.service = $service AND o.action = 'park' AND is_pause(o) IS NOT TRUE AND park_end_of(o) > now()
  AND (o.started_at > now() - interval '1 day' OR park_end_of(o) < 'infinity') AND i.result = 'done'
  AND (NOT has_long_wait(w) AND keeps_schedule(w.scheduled_for, wait_end_of(i)) IS NOT TRUE OR message_lets_pass(w))
  AND NOT was_undone(i)
LIMIT $limit
