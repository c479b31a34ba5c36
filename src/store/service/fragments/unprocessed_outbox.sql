-- The unprocessed outbox rows, with the columns that the statements of the overview read.
WITH unprocessed AS NOT MATERIALIZED (
    SELECT w.message_id, w.stream_id,
           w.instance_id, w.lease_expiry, w.scheduled_for, w.status, w.attempts AS tries, w.created_at, w.coalesce_group,
           is_made_up_envelope(w.envelope_type) AS is_damaged, false AS is_idle, w.error, w.failure_reason,
           is_rejected_by_broker(w) AS is_rejected
    FROM outbox_part AS w
    WHERE w.processed_at IS NULL
)
