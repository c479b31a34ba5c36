-- The projection items, with the columns of outbox_queue.sql.
SELECT w.event_work_id AS id, w.stream_id, w.perspective_name, w.event_id AS place, w.priority AS urgency, w.created_at,
       w.scheduled_for, w.instance_id, w.lease_expiry, w.processed_at, w.status, NULL::bigint AS emission_position,
       is_unleased(w) AND is_due(w) AS wants_place, NULL::uuid AS index_prefix
FROM perspective_rows AS w
WHERE w.processed_at IS NULL
