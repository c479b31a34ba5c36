-- Like inbox_split.sql, but only rows that have state, so that filters can use the state indexes. stateless_inbox.sql
-- covers the rest.
SELECT s.message_id, s.stream_id, s.received_at, w.handler_name, w.message_type, w.event_data, w.metadata, w.scope,
       s.status, s.attempts, s.error, s.failure_reason, s.instance_id,
       s.lease_expiry, s.scheduled_for, s.processed_at, s.partition_number, false AS state_missing
FROM wh_inbox_state AS s
JOIN wh_inbox AS w ON w.message_id = s.message_id
