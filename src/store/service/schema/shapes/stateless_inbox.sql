-- Inbox rows without state, which are never claimed (facts §1.3). They count as never tried, so the planner drops this
-- branch if a filter requires tries.
SELECT w.message_id, w.stream_id, w.received_at, w.handler_name, w.message_type, w.event_data, w.metadata, w.scope,
       0 AS status, 0 AS attempts, NULL::text AS error, NULL::int AS failure_reason, NULL::uuid AS instance_id,
       NULL::timestamptz AS lease_expiry, NULL::timestamptz AS scheduled_for, NULL::timestamptz AS processed_at,
       NULL::int AS partition_number, true AS state_missing
FROM wh_inbox AS w
WHERE NOT EXISTS (SELECT FROM wh_inbox_state AS s WHERE s.message_id = w.message_id)
