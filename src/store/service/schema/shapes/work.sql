-- The union of the three work tables, for queries that treat them alike. The planner still uses each table's indexes.
SELECT 'outbox' AS name, w.message_id AS id, w.stream_id, w.status, w.attempts, w.error, w.instance_id, w.lease_expiry,
       w.scheduled_for, w.processed_at
FROM outbox_rows AS w
UNION ALL
SELECT 'inbox', w.message_id, w.stream_id, w.status, w.attempts, w.error, w.instance_id, w.lease_expiry,
       w.scheduled_for, w.processed_at
FROM inbox_states AS w
UNION ALL
SELECT 'perspective', w.event_work_id, w.stream_id, w.status, w.attempts, w.error, w.instance_id, w.lease_expiry,
       w.scheduled_for, w.processed_at
FROM perspective_rows AS w
