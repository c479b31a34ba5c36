-- The inbox, with the columns of outbox_queue.sql. Only the followers of a failed row take places in its window. Those of
-- an unstored event that hasn't failed are leased.
SELECT w.message_id AS id, w.stream_id, CASE WHEN w.is_event THEN 'events' ELSE 'commands' END AS line,
       ROW(w.received_at, w.message_id) AS place, w.priority AS urgency, ROW(w.received_at, w.message_id) AS arrival,
       w.received_at AS created_at, NULL::bigint AS emission_position, queue_state_columns(w),
       message_lets_pass(w) AS lets_pass, w.instance_id IS NULL AND is_due(w) AS wants_place, NULL::uuid AS index_prefix
FROM inbox_states AS w
WHERE w.processed_at IS NULL
