-- Reads inbox rows, and messages that wait for a lock, by id and with their context. The three rows_*.sql files return
-- the same columns, so they can be combined.
SELECT row.*, a.assigned_instance_id AS owner_id, a.lease_expiry AS owner_lease_expiry,
       a.assigned_instance_id IS NOT NULL AND is_connected(a.assigned_instance_id) AS owner_connected,
       NULL::boolean AS stamped, false AS event_missing, false AS body_missing, NULL::uuid AS lock_instance_id,
       NULL::timestamptz AS lock_expiry, NULL::text AS lock_reason, NULL::boolean AS rewinding,
       NULL::timestamptz AS rewind_flagged_at, false AS is_passed
FROM (
    SELECT inbox_columns(w), NULL::timestamptz AS claimed_at, is_idle_event(w) AS is_idle,
           rank() OVER (ORDER BY inbox_order_columns(w)) AS position
    FROM inbox_rows_by_id($ids) AS w
    UNION ALL
    SELECT lock_waiter_columns(w), NULL, false, NULL FROM lock_waiters AS w WHERE w.parked_message_id = ANY ($ids)
) AS row
LEFT JOIN wh_active_streams AS a ON a.stream_id = row.stream_id
