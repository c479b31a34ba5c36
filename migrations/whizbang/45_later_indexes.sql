-- The indexes that the library added after era D (facts §13).

DROP INDEX idx_inbox_state_held_lanes;

CREATE INDEX idx_inbox_state_held_lanes_covering ON wh_inbox_state (instance_id,
    (CASE WHEN priority <= 99 THEN 0 WHEN priority <= 199 THEN 1 WHEN priority <= 399 THEN 2 ELSE 3 END),
    is_event, (attempts = 0), stream_id, received_at, message_id)
    INCLUDE (priority, attempts, partition_number, status, lease_expiry, chain_emitted_at)
    WHERE processed_at IS NULL;

CREATE INDEX idx_event_store_created_at_brin ON wh_event_store USING brin (created_at) WITH (pages_per_range='128');
CREATE INDEX idx_event_store_superseding_group ON wh_event_store (stream_id, COALESCE(supersede_group, event_type::text), supersede_key, version)
    WHERE supersede_key IS NOT NULL;
CREATE INDEX idx_event_store_type_commit_sequence ON wh_event_store (event_type, commit_sequence)
    WHERE commit_sequence IS NOT NULL AND event_type IS NOT NULL;
CREATE INDEX idx_event_store_unsequenced_received ON wh_event_store (origin_service_id, created_at)
    WHERE origin_service_id IS NOT NULL AND origin_commit_sequence IS NULL;

INSERT INTO wh_schema_versions (library_version, notes)
VALUES ('stand-alone-e-plus-6', 'December 2026 schema with the library''s indexes, written by the operator CLI');
