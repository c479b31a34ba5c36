-- The large tables have the library's indexes (facts §13), because plans on others say little about a real service.

CREATE INDEX idx_outbox_coalesce_pending ON wh_outbox (coalesce_group, created_at)
    WHERE coalesce_group IS NOT NULL AND processed_at IS NULL;
CREATE INDEX idx_outbox_held_arrival ON wh_outbox (instance_id, created_at, message_id)
    INCLUDE (stream_id, partition_number, status, attempts, lease_expiry, scheduled_for, published_at)
    WHERE processed_at IS NULL AND coalesce_group IS NULL;
CREATE INDEX idx_outbox_instance_id ON wh_outbox (instance_id)
    WHERE instance_id IS NOT NULL;
CREATE INDEX idx_outbox_instance_lease ON wh_outbox (instance_id, lease_expiry)
    WHERE instance_id IS NOT NULL AND lease_expiry IS NOT NULL;
CREATE INDEX idx_outbox_lease_expiry ON wh_outbox (lease_expiry)
    WHERE lease_expiry IS NOT NULL;
CREATE INDEX idx_outbox_outstanding_by_instance ON wh_outbox (instance_id, lease_expiry)
    WHERE processed_at IS NULL;
CREATE INDEX idx_outbox_pending_arrival ON wh_outbox (created_at, message_id)
    INCLUDE (stream_id, instance_id, lease_expiry, scheduled_for, partition_number)
    WHERE processed_at IS NULL AND coalesce_group IS NULL;
CREATE INDEX idx_outbox_published_at ON wh_outbox (published_at);
CREATE INDEX idx_outbox_scheduled_for ON wh_outbox (stream_id, scheduled_for, created_at)
    WHERE scheduled_for IS NOT NULL;
CREATE INDEX idx_outbox_status_created_at ON wh_outbox (status, created_at);
CREATE INDEX idx_outbox_stream_blocked ON wh_outbox (stream_id, created_at)
    WHERE processed_at IS NULL AND scheduled_for IS NOT NULL;
CREATE INDEX idx_outbox_stream_emission ON wh_outbox (stream_id, emission_position)
    INCLUDE (scheduled_for, instance_id, lease_expiry, coalesce_group)
    WHERE processed_at IS NULL AND published_at IS NULL;
CREATE INDEX idx_outbox_stream_run ON wh_outbox (stream_id, created_at, message_id)
    INCLUDE (scheduled_for, instance_id, lease_expiry, coalesce_group)
    WHERE processed_at IS NULL AND published_at IS NULL;
CREATE INDEX idx_outbox_stuck_sentinel ON wh_outbox (attempts)
    WHERE processed_at IS NULL AND attempts > 5;
CREATE INDEX idx_outbox_unprocessed_claiming ON wh_outbox (partition_number, instance_id, lease_expiry)
    WHERE processed_at IS NULL AND coalesce_group IS NULL;

CREATE INDEX idx_inbox_received_at ON wh_inbox (received_at);
CREATE INDEX idx_inbox_source_cursor ON wh_inbox (source_service_id, source_commit_sequence);

CREATE INDEX idx_inbox_state_chain_pending ON wh_inbox_state (instance_id)
    INCLUDE (message_id, stream_id, lease_expiry)
    WHERE processed_at IS NULL AND is_event = true AND stream_id IS NOT NULL AND chain_emitted_at IS NULL;
CREATE INDEX idx_inbox_state_expired ON wh_inbox_state (priority, lease_expiry, received_at)
    WHERE processed_at IS NULL AND instance_id IS NOT NULL;
CREATE INDEX idx_inbox_state_held_lanes_covering ON wh_inbox_state (instance_id,
    (CASE WHEN priority <= 99 THEN 0 WHEN priority <= 199 THEN 1 WHEN priority <= 399 THEN 2 ELSE 3 END),
    is_event, (attempts = 0), stream_id, received_at, message_id)
    INCLUDE (priority, attempts, partition_number, status, lease_expiry, chain_emitted_at)
    WHERE processed_at IS NULL;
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
CREATE INDEX idx_inbox_state_stream_order ON wh_inbox_state (stream_id, received_at, message_id)
    INCLUDE (instance_id, lease_expiry, scheduled_for, partition_number)
    WHERE processed_at IS NULL;
CREATE INDEX idx_inbox_state_stuck_sentinel ON wh_inbox_state (attempts)
    WHERE processed_at IS NULL AND attempts > 5;
CREATE INDEX idx_inbox_state_unowned ON wh_inbox_state (priority, received_at, message_id)
    WHERE processed_at IS NULL AND instance_id IS NULL;

CREATE INDEX idx_message_dedup_first_seen ON wh_message_deduplication (first_seen_at);

CREATE INDEX idx_perspective_event_claim
    ON wh_perspective_events (instance_id, lease_expiry, scheduled_for)
    WHERE processed_at IS NULL;
CREATE INDEX idx_perspective_event_collective_queue ON wh_perspective_events (stream_id, stream_version)
    WHERE perspective_name = '__collective__' AND processed_at IS NULL AND stream_version IS NOT NULL;
CREATE INDEX idx_perspective_event_order
    ON wh_perspective_events (stream_id, perspective_name, event_id);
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

CREATE UNIQUE INDEX idx_event_store_aggregate ON wh_event_store (aggregate_id, version);
CREATE INDEX idx_event_store_aggregate_type ON wh_event_store (aggregate_type, created_at);
CREATE INDEX idx_event_store_commit_sequence ON wh_event_store (commit_sequence)
    WHERE commit_sequence IS NOT NULL;
CREATE INDEX idx_event_store_created_at_brin ON wh_event_store USING brin (created_at) WITH (pages_per_range='128');
CREATE INDEX idx_event_store_ephemeral_reap ON wh_event_store (created_at, event_id)
    INCLUDE (stream_id, event_type, commit_sequence)
    WHERE flags & 8 = 8;
CREATE INDEX idx_event_store_origin_lane ON wh_event_store (origin_service_id, origin_commit_sequence, created_at)
    WHERE origin_service_id IS NOT NULL;
CREATE UNIQUE INDEX idx_event_store_stream ON wh_event_store (stream_id, version);
CREATE INDEX idx_event_store_superseding_group ON wh_event_store (stream_id, COALESCE(supersede_group, event_type::text), supersede_key, version)
    WHERE supersede_key IS NOT NULL;
CREATE INDEX idx_event_store_type_commit_sequence ON wh_event_store (event_type, commit_sequence)
    WHERE commit_sequence IS NOT NULL AND event_type IS NOT NULL;
CREATE INDEX idx_event_store_type_tenant ON wh_event_store (event_type, (scope ->> 't'));
CREATE INDEX idx_event_store_unsequenced_received ON wh_event_store (origin_service_id, created_at)
    WHERE origin_service_id IS NOT NULL AND origin_commit_sequence IS NULL;
CREATE INDEX idx_event_store_unstamped ON wh_event_store (event_id)
    WHERE commit_sequence IS NULL;
CREATE INDEX idx_event_store_unstamped_insert_order ON wh_event_store (insert_order)
    WHERE commit_sequence IS NULL;
CREATE INDEX idx_event_store_unstamped_stream_version ON wh_event_store (stream_id, version)
    WHERE commit_sequence IS NULL;

CREATE INDEX idx_stream_lifecycle_closed ON wh_stream_lifecycle (stream_id)
    WHERE sealed_at IS NOT NULL OR state = 'Archived';

CREATE INDEX idx_archive_restore_requests_open ON wh_archive_restore_requests (requested_at)
    WHERE state IN ('Pending', 'Restoring');

CREATE INDEX idx_wh_offload_claims_uploaded_at ON wh_offload_claims (uploaded_at);

CREATE INDEX idx_perspective_registry_schema_hash ON wh_perspective_registry (schema_hash);
CREATE INDEX idx_perspective_registry_service_name ON wh_perspective_registry (service_name);
CREATE INDEX idx_perspective_registry_table_name ON wh_perspective_registry (table_name);

CREATE INDEX idx_wh_perspective_applied_applied_at ON wh_perspective_applied (applied_at);

CREATE INDEX idx_wh_schedules_authority ON wh_schedules (authority_principal_id)
    WHERE authority_principal_id IS NOT NULL;
CREATE INDEX idx_wh_schedules_due ON wh_schedules (next_fire_at) WHERE status = 0;
CREATE INDEX idx_wh_schedules_key ON wh_schedules (schedule_key) WHERE schedule_key IS NOT NULL;

CREATE UNIQUE INDEX wh_dead_letters_broker_import_idx ON wh_dead_letters (source_id)
    WHERE source_table = 'broker';
CREATE INDEX wh_dead_letters_fingerprint_idx ON wh_dead_letters (error_fingerprint)
    WHERE error_fingerprint IS NOT NULL;
CREATE INDEX wh_dead_letters_generation_idx ON wh_dead_letters (generation);
CREATE INDEX wh_dead_letters_next_recovery_idx ON wh_dead_letters (next_recovery_at)
    WHERE recovered_at IS NULL AND recovery_status <> 2;
CREATE INDEX wh_dead_letters_reason_status_idx
    ON wh_dead_letters (failure_reason, recovery_status)
    WHERE recovered_at IS NULL;
CREATE INDEX wh_dead_letters_source_lookup_idx
    ON wh_dead_letters (source_table, source_id, generation);
CREATE INDEX wh_dead_letters_stack_idx ON wh_dead_letters (stack_id) WHERE stack_id IS NOT NULL;
CREATE INDEX wh_dead_letters_stream_idx ON wh_dead_letters (stream_id, dead_lettered_at);
CREATE INDEX wh_dead_letters_unstacked_idx ON wh_dead_letters (dead_lettered_at DESC)
    WHERE stack_id IS NULL AND error_text IS NOT NULL;

CREATE INDEX wh_stack_daily_day_idx ON wh_stack_daily (day);

CREATE INDEX idx_service_instances_heartbeat ON wh_service_instances (last_heartbeat_at);
CREATE INDEX idx_service_instances_service_name
    ON wh_service_instances (service_name, last_heartbeat_at);

CREATE INDEX idx_active_streams_instance ON wh_active_streams (assigned_instance_id)
    WHERE assigned_instance_id IS NOT NULL;
CREATE INDEX idx_active_streams_lease_expiry ON wh_active_streams (lease_expiry)
    WHERE lease_expiry IS NOT NULL;
CREATE INDEX idx_active_streams_partition ON wh_active_streams (partition_number)
    WHERE assigned_instance_id IS NULL;
