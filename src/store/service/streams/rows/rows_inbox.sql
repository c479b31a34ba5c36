-- Reads inbox rows by id, with their context. The three rows_*.sql files return the same columns, so they can be
-- combined. Sessions come from the function behind pg_stat_activity, because the view has joins that we do not need.
SELECT row.*, a.assigned_instance_id AS owner_id, a.lease_expiry AS owner_lease_expiry,
       EXISTS (
           SELECT FROM pg_stat_get_activity(NULL) AS session
           WHERE a.assigned_instance_id IS NOT NULL
             AND session.application_name = left('whizbang-' || a.assigned_instance_id, 63)
       ) AS owner_connected,
       NULL::boolean AS stamped, false AS event_missing, false AS body_missing, NULL::uuid AS lock_instance_id,
       NULL::timestamptz AS lock_expiry, NULL::text AS lock_reason, NULL::boolean AS rewinding,
       NULL::timestamptz AS rewind_flagged_at
FROM (
    SELECT
        'wh_inbox' AS source_table, w.message_id, w.stream_id, w.message_type::text, NULL::text AS destination,
        w.handler_name::text, NULL::text AS perspective_name, NULL::uuid AS event_id,
        w.status, w.attempts, NULL::int AS failures,
        error_start(w.error) AS error, w.failure_reason,
        w.instance_id, w.lease_expiry, w.scheduled_for, w.received_at AS created_at, w.processed_at,
        w.partition_number, NULL::text AS coalesce_group, schedule_metadata(w.metadata) AS schedule, w.state_missing,
        w.is_unstored, NULL::timestamptz AS claimed_at,
        w.is_event AND w.instance_id IS NULL AND is_idle_work(w.priority, w.received_at) AS is_idle
    FROM inbox_rows AS w
    WHERE w.message_id = ANY ($ids)
) AS row
LEFT JOIN wh_active_streams AS a ON a.stream_id = row.stream_id
