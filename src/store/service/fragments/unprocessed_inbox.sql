-- The unprocessed inbox rows and the messages that wait for a lock, with the columns that the statements of the overview read.
WITH unprocessed AS NOT MATERIALIZED (
    SELECT w.message_id, w.stream_id,
           w.instance_id, w.lease_expiry, w.scheduled_for, w.status, w.attempts AS tries, w.received_at AS created_at,
           NULL::text AS coalesce_group, false AS is_damaged, is_idle_event(w) AS is_idle, w.error, w.failure_reason,
           false AS is_rejected
    FROM inbox_states AS w
    WHERE w.processed_at IS NULL
    UNION ALL
    SELECT w.parked_message_id, w.stream_id, NULL, NULL, NULL, 1, 0, w.requested_at, NULL, false, false, NULL, NULL, false
    FROM lock_waiters AS w
    WHERE w.parked_message_id IS NOT NULL
)
