-- Reads work rows by id from all three tables.
SELECT
    'wh_outbox' AS source_table, w.message_id, w.stream_id, w.message_type::text, w.destination::text,
    NULL::text AS handler_name, NULL::text AS perspective_name, NULL::uuid AS event_id,
    w.status, w.attempts, NULL::int AS failures, error_start(w.error) AS error, w.failure_reason,
    w.instance_id, w.lease_expiry, w.scheduled_for, w.created_at, w.processed_at, w.partition_number,
    w.coalesce_group, schedule_metadata(w.metadata) AS schedule, false AS state_missing, false AS is_unstored
FROM outbox_rows AS w
WHERE w.message_id = ANY ($ids)
UNION ALL
SELECT
    'wh_inbox' AS source_table, w.message_id, w.stream_id, w.message_type::text, NULL::text AS destination,
    w.handler_name::text, NULL::text AS perspective_name, NULL::uuid AS event_id,
    w.status, w.attempts, NULL::int AS failures,
    error_start(w.error) AS error, w.failure_reason,
    w.instance_id, w.lease_expiry, w.scheduled_for, w.received_at AS created_at, w.processed_at,
    w.partition_number, NULL::text AS coalesce_group, schedule_metadata(w.metadata) AS schedule, w.state_missing,
    w.is_unstored
FROM inbox_rows AS w
WHERE w.message_id = ANY ($ids)
UNION ALL
SELECT
    'wh_perspective_events' AS source_table, w.event_work_id AS message_id, w.stream_id,
    NULL::text AS message_type, NULL::text AS destination, NULL::text AS handler_name,
    w.perspective_name::text, w.event_id,
    w.status, w.attempts, w.failures, error_start(w.error) AS error, w.failure_reason,
    w.instance_id, w.lease_expiry, w.scheduled_for, w.created_at, w.processed_at, w.partition_number,
    NULL::text AS coalesce_group, NULL::jsonb AS schedule,
    false AS state_missing, false AS is_unstored
FROM perspective_rows AS w
WHERE w.event_work_id = ANY ($ids)
