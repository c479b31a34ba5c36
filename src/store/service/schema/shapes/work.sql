-- The union of the three work tables, for queries that treat them alike. The planner still uses each table's indexes.
SELECT 'outbox' AS name, w.message_id AS id, w.stream_id, w.attempts, queue_state_columns(w)
FROM outbox_rows AS w
UNION ALL
SELECT 'inbox', w.message_id, w.stream_id, w.attempts, queue_state_columns(w)
FROM inbox_states AS w
UNION ALL
SELECT 'perspective', w.event_work_id, w.stream_id, w.attempts, queue_state_columns(w)
FROM perspective_rows AS w
