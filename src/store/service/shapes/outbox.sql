-- needs: wh_outbox
-- Presents the outbox in the newest shape. A column that some eras lack is named without its table, so that it falls
-- back to the null in "absent".
outbox_rows AS NOT MATERIALIZED (
    SELECT row.*
    FROM (SELECT NULL::text AS coalesce_group, NULL::bigint AS emission_position) AS absent
    CROSS JOIN LATERAL (
        SELECT o.message_id, o.stream_id, o.created_at, o.destination, o.message_type, o.event_data, o.metadata, o.scope,
               o.is_event, o.status, o.attempts, o.error, o.failure_reason, o.instance_id, o.lease_expiry, o.scheduled_for,
               o.published_at, o.processed_at, o.partition_number, coalesce_group, emission_position
        FROM wh_outbox AS o
    ) AS row
)
