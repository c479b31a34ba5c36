-- The rows of a split inbox with their state. A row without state counts as never tried. The planner drops the join
-- where no state is read.
SELECT w.message_id, w.stream_id, w.received_at, w.handler_name, w.message_type, w.event_data, w.metadata, w.scope,
       w.is_event, w.flags, s.priority, w.source_service_id, w.source_commit_sequence,
       if_claims_by_position(w.source_stream_version, NULL::bigint) AS source_stream_version,
       coalesce(s.status, 0) AS status, coalesce(s.attempts, 0) AS attempts, s.error,
       s.failure_reason, s.instance_id, s.lease_expiry, s.scheduled_for, s.processed_at, s.partition_number,
       s.chain_emitted_at, s.message_id IS NULL AS state_missing
FROM wh_inbox AS w
LEFT JOIN wh_inbox_state AS s ON s.message_id = w.message_id
