-- The unprocessed projection items, with the columns that the statements of the overview read.
WITH unprocessed AS NOT MATERIALIZED (
    SELECT w.event_work_id AS message_id, w.stream_id,
           w.instance_id, w.lease_expiry, w.scheduled_for, w.status, w.tries, w.created_at, NULL::text AS coalesce_group,
           false AS is_damaged, is_idle_work(w.priority, w.created_at) AS is_idle, w.error, w.failure_reason,
           false AS is_rejected
    FROM perspective_rows AS w
    WHERE w.processed_at IS NULL
)
