-- The indexes that the library has had since era D (facts §13). Plans on other indexes say little about a real service, so
-- the tests and benchmarks also apply this file to eras D and E.

DROP INDEX idx_outbox_failure_reason, idx_outbox_partition_claiming, idx_outbox_pending_arrival, idx_outbox_stream_run;

CREATE INDEX idx_outbox_coalesce_pending ON wh_outbox (coalesce_group, created_at)
    WHERE coalesce_group IS NOT NULL AND processed_at IS NULL;
CREATE INDEX idx_outbox_held_arrival ON wh_outbox (instance_id, created_at, message_id)
    INCLUDE (stream_id, partition_number, status, attempts, lease_expiry, scheduled_for, published_at)
    WHERE processed_at IS NULL AND coalesce_group IS NULL;
CREATE INDEX idx_outbox_instance_id ON wh_outbox (instance_id)
    WHERE instance_id IS NOT NULL;
CREATE INDEX idx_outbox_lease_expiry ON wh_outbox (lease_expiry)
    WHERE lease_expiry IS NOT NULL;
CREATE INDEX idx_outbox_outstanding_by_instance ON wh_outbox (instance_id, lease_expiry)
    WHERE processed_at IS NULL;
CREATE INDEX idx_outbox_pending_arrival ON wh_outbox (created_at, message_id)
    INCLUDE (stream_id, instance_id, lease_expiry, scheduled_for, partition_number)
    WHERE processed_at IS NULL AND coalesce_group IS NULL;
CREATE INDEX idx_outbox_stream_blocked ON wh_outbox (stream_id, created_at)
    WHERE processed_at IS NULL AND scheduled_for IS NOT NULL;
CREATE INDEX idx_outbox_stream_run ON wh_outbox (stream_id, created_at, message_id)
    INCLUDE (scheduled_for, instance_id, lease_expiry, coalesce_group)
    WHERE processed_at IS NULL AND published_at IS NULL;
CREATE INDEX idx_outbox_unprocessed_claiming ON wh_outbox (partition_number, instance_id, lease_expiry)
    WHERE processed_at IS NULL AND coalesce_group IS NULL;

CREATE INDEX idx_inbox_state_chain_pending ON wh_inbox_state (instance_id)
    INCLUDE (message_id, stream_id, lease_expiry)
    WHERE processed_at IS NULL AND is_event = true AND stream_id IS NOT NULL AND chain_emitted_at IS NULL;
CREATE INDEX idx_inbox_state_pending_arrival_background ON wh_inbox_state (received_at, message_id)
    INCLUDE (stream_id, instance_id, lease_expiry, scheduled_for, partition_number)
    WHERE processed_at IS NULL AND is_event = true AND priority > 199 AND priority <= 399;
CREATE INDEX idx_inbox_state_pending_arrival_idle ON wh_inbox_state (received_at, message_id)
    INCLUDE (stream_id, instance_id, lease_expiry, scheduled_for, partition_number)
    WHERE processed_at IS NULL AND is_event = true AND priority > 399;
CREATE INDEX idx_inbox_state_pending_arrival_standard ON wh_inbox_state (received_at, message_id)
    INCLUDE (stream_id, instance_id, lease_expiry, scheduled_for, partition_number)
    WHERE processed_at IS NULL AND is_event = true AND priority >= 100 AND priority <= 199;
CREATE INDEX idx_inbox_state_pending_commands ON wh_inbox_state (stream_id, received_at, message_id)
    INCLUDE (instance_id, lease_expiry, scheduled_for, partition_number)
    WHERE processed_at IS NULL AND is_event = false;
CREATE INDEX idx_inbox_state_pending_interactive ON wh_inbox_state (stream_id, received_at, message_id)
    INCLUDE (instance_id, lease_expiry, scheduled_for, partition_number, is_event)
    WHERE processed_at IS NULL AND priority <= 99;

CREATE INDEX idx_perspective_event_urgency ON wh_perspective_events (priority, event_id)
    INCLUDE (event_work_id, stream_id, perspective_name, instance_id, lease_expiry, scheduled_for, partition_number)
    WHERE processed_at IS NULL;
CREATE INDEX idx_perspective_events_processed ON wh_perspective_events (stream_id, perspective_name)
    WHERE processed_at IS NOT NULL;
CREATE INDEX idx_perspective_held_lanes ON wh_perspective_events (instance_id,
    (CASE WHEN priority <= 99 THEN 0 WHEN priority <= 199 THEN 1 WHEN priority <= 399 THEN 2 ELSE 3 END),
    stream_id, event_id)
    INCLUDE (lease_expiry)
    WHERE processed_at IS NULL;
CREATE INDEX idx_perspective_outstanding_by_instance ON wh_perspective_events (instance_id, lease_expiry)
    WHERE processed_at IS NULL;
CREATE INDEX idx_perspective_pending_idle ON wh_perspective_events (created_at)
    WHERE processed_at IS NULL AND priority > 399;
CREATE INDEX idx_perspective_stream_pending ON wh_perspective_events (stream_id, event_id)
    WHERE processed_at IS NULL;
CREATE INDEX ix_perspective_events_event_id_unprocessed ON wh_perspective_events (event_id)
    WHERE processed_at IS NULL;

CREATE INDEX wh_dead_letters_unstacked_idx ON wh_dead_letters (dead_lettered_at DESC)
    WHERE stack_id IS NULL AND error_text IS NOT NULL;

CREATE INDEX idx_event_store_commit_sequence ON wh_event_store (commit_sequence)
    WHERE commit_sequence IS NOT NULL;
CREATE INDEX idx_event_store_ephemeral_reap ON wh_event_store (created_at, event_id)
    INCLUDE (stream_id, event_type, commit_sequence)
    WHERE flags & 8 = 8;
CREATE INDEX idx_event_store_origin_lane ON wh_event_store (origin_service_id, origin_commit_sequence, created_at)
    WHERE origin_service_id IS NOT NULL;
CREATE INDEX idx_event_store_type_tenant ON wh_event_store (event_type, (scope ->> 't'));
CREATE INDEX idx_event_store_unstamped_insert_order ON wh_event_store (insert_order)
    WHERE commit_sequence IS NULL;
CREATE INDEX idx_event_store_unstamped_stream_version ON wh_event_store (stream_id, version)
    WHERE commit_sequence IS NULL;
