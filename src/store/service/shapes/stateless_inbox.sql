-- needs: wh_inbox, wh_inbox_state
-- The rows of the inbox whose state is missing, so that nothing claims them (facts §1.3). They count as never tried: where
-- tries are asked for, the planner leaves all of this out.
WITH inbox_rows AS NOT MATERIALIZED (
    SELECT w.message_id, w.stream_id, w.received_at, w.handler_name, w.message_type, w.event_data, w.metadata, w.scope,
           0 AS status, 0 AS attempts, NULL::text AS error, NULL::int AS failure_reason, NULL::uuid AS instance_id,
           NULL::timestamptz AS lease_expiry, NULL::timestamptz AS scheduled_for, NULL::timestamptz AS processed_at,
           NULL::int AS partition_number, true AS state_missing
    FROM wh_inbox AS w
    WHERE NOT EXISTS (SELECT FROM wh_inbox_state AS s WHERE s.message_id = w.message_id)
)
