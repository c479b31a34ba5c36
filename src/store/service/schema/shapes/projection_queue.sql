-- The projection items, with the columns of outbox_queue.sql.
SELECT w.event_work_id AS id, w.stream_id, w.perspective_name AS line, item_place(w) AS place, w.priority AS urgency,
       w.event_id AS arrival, w.created_at, NULL::bigint AS emission_position, queue_state_columns(w),
       item_lets_pass(w) AS lets_pass, is_unleased(w) AND is_due(w) AS wants_place, NULL::uuid AS index_prefix
FROM perspective_rows AS w
WHERE w.processed_at IS NULL
