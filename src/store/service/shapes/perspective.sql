-- needs: wh_perspective_events
-- Like outbox.sql, for the items of projections. `tries` is the count that decides dead-lettering: failures where the
-- table has them, and attempts otherwise (facts §1.4).
perspective_rows AS NOT MATERIALIZED (
    SELECT row.*, coalesce(row.failures, row.attempts) AS tries
    FROM (SELECT NULL::int AS failures, NULL::int AS partition_number) AS absent
    CROSS JOIN LATERAL (
        SELECT p.event_work_id, p.stream_id, p.created_at, p.perspective_name, p.event_id, p.status, p.attempts, p.error,
               p.failure_reason, p.instance_id, p.lease_expiry, p.scheduled_for, p.claimed_at, p.processed_at,
               failures, partition_number
        FROM wh_perspective_events AS p
    ) AS row
)
