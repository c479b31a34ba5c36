-- The tables of the stand-alone schema, with the rows that a started service finds in them (facts §1).
--
-- The files in this folder name no schema. They run in one transaction whose search_path begins with the target schema,
-- and the functions keep that search_path.

-- The queues

CREATE SEQUENCE wh_outbox_emission_seq;
CREATE SEQUENCE wh_inbox_arrival_seq;

CREATE TABLE wh_outbox (
    message_id                    uuid         PRIMARY KEY,
    destination                   varchar(500),
    message_type                  varchar(500) NOT NULL,
    envelope_type                 varchar(500),
    event_data                    jsonb        NOT NULL,
    metadata                      jsonb        NOT NULL,
    scope                         jsonb,
    stream_id                     uuid,
    partition_number              integer,
    is_event                      boolean      NOT NULL DEFAULT false,
    status                        integer      NOT NULL DEFAULT 1,
    attempts                      integer      NOT NULL DEFAULT 0,
    error                         text,
    instance_id                   uuid,
    lease_expiry                  timestamptz,
    failure_reason                integer      NOT NULL DEFAULT 99,
    scheduled_for                 timestamptz,
    created_at                    timestamptz  NOT NULL DEFAULT now(),
    published_at                  timestamptz,
    processed_at                  timestamptz,
    flags                         integer      NOT NULL DEFAULT 0,
    coalesce_group                text,
    priority                      integer      NOT NULL DEFAULT 150,
    recovered_from_dead_letter_id uuid,
    sequence_hold_until           timestamptz,
    emission_position             bigint       DEFAULT nextval('wh_outbox_emission_seq')
);

CREATE TABLE wh_inbox (
    message_id             uuid         PRIMARY KEY,
    handler_name           varchar(500) NOT NULL,
    message_type           varchar(500) NOT NULL,
    event_data             jsonb        NOT NULL,
    metadata               jsonb        NOT NULL,
    scope                  jsonb,
    stream_id              uuid,
    is_event               boolean      NOT NULL DEFAULT false,
    received_at            timestamptz  NOT NULL DEFAULT now(),
    flags                  integer      NOT NULL DEFAULT 0,
    source_service_id      uuid         NOT NULL,
    source_commit_sequence bigint       NOT NULL DEFAULT 0,
    priority               integer      NOT NULL DEFAULT 150,
    arrival_position       bigint       DEFAULT nextval('wh_inbox_arrival_seq')
);

CREATE TABLE wh_inbox_state (
    message_id                    uuid        PRIMARY KEY REFERENCES wh_inbox (message_id) ON DELETE CASCADE,
    stream_id                     uuid,
    received_at                   timestamptz NOT NULL,
    priority                      integer     NOT NULL DEFAULT 150,
    is_event                      boolean     NOT NULL DEFAULT false,
    partition_number              integer,
    processed_at                  timestamptz,
    instance_id                   uuid,
    lease_expiry                  timestamptz,
    attempts                      integer     NOT NULL DEFAULT 0,
    scheduled_for                 timestamptz,
    failure_reason                integer     NOT NULL DEFAULT 99,
    error                         text,
    status                        integer     NOT NULL DEFAULT 1,
    chain_emitted_at              timestamptz,
    recovered_from_dead_letter_id uuid,
    derivation_scheme             smallint
);

CREATE TABLE wh_message_deduplication (
    message_id        uuid        PRIMARY KEY,
    first_seen_at     timestamptz NOT NULL DEFAULT now(),
    observation_count integer     NOT NULL DEFAULT 1
);

-- failure_reason has neither a default nor NOT NULL here, unlike the other two tables.
CREATE TABLE wh_perspective_events (
    event_work_id                 uuid         PRIMARY KEY DEFAULT gen_random_uuid(),
    stream_id                     uuid         NOT NULL,
    perspective_name              varchar(200) NOT NULL,
    event_id                      uuid         NOT NULL,
    instance_id                   uuid,
    lease_expiry                  timestamptz,
    status                        integer      NOT NULL DEFAULT 0,
    attempts                      integer      NOT NULL DEFAULT 0,
    error                         text,
    created_at                    timestamptz  NOT NULL DEFAULT now(),
    claimed_at                    timestamptz,
    processed_at                  timestamptz,
    scheduled_for                 timestamptz,
    failure_reason                integer,
    partition_number              integer      NOT NULL DEFAULT 0,
    failures                      integer      NOT NULL DEFAULT 0,
    priority                      integer      NOT NULL DEFAULT 150,
    recovered_from_dead_letter_id uuid,
    stream_version                bigint,
    CONSTRAINT uq_perspective_event UNIQUE (stream_id, perspective_name, event_id)
);

CREATE TABLE wh_perspective_cursors (
    stream_id                        uuid        NOT NULL,
    perspective_name                 text        NOT NULL,
    last_event_id                    uuid,
    status                           smallint    NOT NULL DEFAULT 0,
    processed_at                     timestamptz NOT NULL DEFAULT now(),
    error                            text,
    rewind_trigger_event_id          uuid,
    rewind_flagged_at                timestamptz,
    rewind_first_flagged_at          timestamptz,
    stream_lock_instance_id          uuid,
    stream_lock_expiry               timestamptz,
    stream_lock_reason               varchar(50),
    replayed_through_commit_sequence bigint,
    PRIMARY KEY (stream_id, perspective_name)
);

-- Events and streams

CREATE SEQUENCE wh_event_insert_order_seq;

CREATE TABLE wh_event_store (
    event_id               uuid         PRIMARY KEY,
    stream_id              uuid         NOT NULL,
    aggregate_id           uuid         NOT NULL,
    aggregate_type         varchar(500) NOT NULL,
    event_type             varchar(500) NOT NULL,
    scope                  jsonb,
    version                integer      NOT NULL,
    created_at             timestamptz  NOT NULL DEFAULT now(),
    commit_sequence        bigint,
    origin_service_id      uuid,
    origin_commit_sequence bigint,
    flags                  integer      NOT NULL DEFAULT 0,
    insert_order           bigint       DEFAULT nextval('wh_event_insert_order_seq'),
    supersede_key          text,
    supersede_group        text
);

-- No foreign key: the body of an ephemeral event is reaped on its own.
CREATE TABLE wh_event_body (
    event_id   uuid  PRIMARY KEY,
    event_data jsonb,
    metadata   jsonb
);

CREATE TABLE wh_stream_lifecycle (
    stream_id                 uuid        PRIMARY KEY,
    stream_type               text        NOT NULL,
    tenant                    text,
    first_appended_at         timestamptz NOT NULL DEFAULT now(),
    last_appended_bucket      timestamptz NOT NULL DEFAULT now(),
    last_version              bigint      NOT NULL,
    approx_bytes              bigint      NOT NULL DEFAULT 0,
    state                     text        NOT NULL DEFAULT 'Active',
    sealed_at                 timestamptz,
    disposition_due_at        timestamptz,
    archive_locator           text,
    origin_generation         bigint,
    sealed_reason             text,
    truncated_through_version bigint,
    archive_deleted_at        timestamptz,
    first_event_at            timestamptz
);

CREATE TABLE wh_stream_type_policies (
    stream_type        text        PRIMARY KEY,
    append_to_archived text        NOT NULL,
    synced_at          timestamptz NOT NULL DEFAULT now()
);

-- A perspective_name of * means that the whole stream was erased.
CREATE TABLE wh_stream_purge_markers (
    stream_id        uuid         NOT NULL,
    perspective_name varchar(200) NOT NULL,
    purged_at        timestamptz  NOT NULL DEFAULT now(),
    purge_event_id   uuid,
    purge_id         uuid,
    CONSTRAINT pk_wh_stream_purge_markers PRIMARY KEY (stream_id, perspective_name)
);

CREATE TABLE wh_archive_restore_requests (
    stream_id    uuid        PRIMARY KEY REFERENCES wh_stream_lifecycle (stream_id) ON DELETE CASCADE,
    state        text        NOT NULL,
    requested_at timestamptz NOT NULL,
    updated_at   timestamptz NOT NULL,
    attempts     integer     NOT NULL DEFAULT 0,
    error        text
);

CREATE TABLE wh_offload_claims (
    storage_key   text        PRIMARY KEY,
    provider_name text        NOT NULL,
    uploaded_at   timestamptz NOT NULL DEFAULT now()
);

-- Who handles which type, and the evidence that it did

CREATE TABLE wh_message_associations (
    id                      uuid         PRIMARY KEY DEFAULT gen_random_uuid(),
    message_type            varchar(500) NOT NULL,
    association_type        varchar(50)  NOT NULL,
    target_name             varchar(500) NOT NULL,
    service_name            varchar(500) NOT NULL,
    created_at              timestamptz  NOT NULL DEFAULT now(),
    updated_at              timestamptz  NOT NULL DEFAULT now(),
    normalized_message_type text,
    CONSTRAINT uq_message_association
        UNIQUE (message_type, association_type, target_name, service_name)
);

CREATE TABLE wh_perspective_registry (
    id                                 uuid         PRIMARY KEY DEFAULT gen_random_uuid(),
    clr_type_name                      varchar(500) NOT NULL,
    table_name                         varchar(255) NOT NULL,
    schema_json                        jsonb        NOT NULL,
    schema_hash                        varchar(64)  NOT NULL,
    service_name                       varchar(255) NOT NULL,
    created_at                         timestamptz  NOT NULL DEFAULT CURRENT_TIMESTAMP,
    updated_at                         timestamptz  NOT NULL DEFAULT CURRENT_TIMESTAMP,
    row_retention_enrolled             boolean      NOT NULL DEFAULT false,
    row_ttl_seconds                    integer,
    row_max_age_seconds                integer,
    row_cap_per_scope                  integer,
    row_cap_scope_key                  text,
    retention_enforcement_acknowledged boolean      NOT NULL DEFAULT false,
    perspective_names                  text[],
    CONSTRAINT uq_perspective_registry_type_service UNIQUE (clr_type_name, service_name)
);

CREATE TABLE wh_perspective_applied (
    event_id         uuid         NOT NULL,
    perspective_name varchar(200) NOT NULL,
    stream_id        uuid         NOT NULL,
    applied_at       timestamptz  NOT NULL,
    CONSTRAINT pk_wh_perspective_applied PRIMARY KEY (event_id, perspective_name)
);

CREATE TABLE wh_collective_apply_progress (
    event_id   uuid        NOT NULL,
    entry_key  text        NOT NULL,
    through_id uuid,
    completed  boolean     NOT NULL DEFAULT false,
    abandoned  boolean     NOT NULL DEFAULT false,
    applied_at timestamptz NOT NULL,
    PRIMARY KEY (event_id, entry_key)
);

-- A service adds partitions for ranges of ids. Here the default partition holds them all.
CREATE TABLE wh_receptor_handled (
    event_id uuid NOT NULL,
    CONSTRAINT pk_receptor_handled PRIMARY KEY (event_id)
) PARTITION BY RANGE (event_id);

CREATE TABLE wh_receptor_handled_default PARTITION OF wh_receptor_handled DEFAULT;

CREATE TABLE wh_receptor_handled_coverage (
    id          smallint    NOT NULL DEFAULT 1 CHECK (id = 1),
    covers_from timestamptz NOT NULL,
    CONSTRAINT pk_receptor_handled_coverage PRIMARY KEY (id)
);

INSERT INTO wh_receptor_handled_coverage (covers_from) VALUES (now());

-- Schedules and claims

CREATE TABLE wh_schedules (
    schedule_id            uuid        PRIMARY KEY,
    schedule_key           text,
    stream_id              uuid,
    partition_number       integer     NOT NULL DEFAULT 0,
    recurrence_kind        smallint    NOT NULL DEFAULT 0,
    interval_ms            bigint,
    cron                   text,
    timezone               text,
    next_fire_at           timestamptz NOT NULL,
    last_fire_at           timestamptz,
    until_at               timestamptz,
    max_occurrences        bigint,
    occurrence_count       bigint      NOT NULL DEFAULT 0,
    misfire_policy         smallint    NOT NULL DEFAULT 0,
    catch_up_shape         smallint    NOT NULL DEFAULT 0,
    delivery_guarantee     smallint    NOT NULL DEFAULT 0,
    status                 smallint    NOT NULL DEFAULT 0,
    event_type             text        NOT NULL,
    event_data             jsonb,
    scope                  jsonb,
    version                bigint      NOT NULL DEFAULT 0,
    created_at             timestamptz NOT NULL DEFAULT now(),
    catch_up_lookback_ms   bigint,
    authority_principal_id uuid,
    authority_claims       jsonb
);

CREATE TABLE wh_schedule_runs (
    run_id           bigserial   PRIMARY KEY,
    schedule_id      uuid        NOT NULL,
    occurrence_id    uuid        NOT NULL,
    fired_at         timestamptz NOT NULL DEFAULT now(),
    status           smallint    NOT NULL,
    duration_ms      integer,
    error_message    text,
    error_stacktrace text,
    instance_id      uuid
);

CREATE TABLE wh_unique_emission_claims (
    claim_key           text        PRIMARY KEY,
    claimed_at          timestamptz NOT NULL DEFAULT now(),
    claimed_by_event_id uuid        NOT NULL,
    expires_at          timestamptz NOT NULL DEFAULT now() + interval '30 minutes'
);

-- Dead letters. Only C# fills the tables of campaigns and stacks.

-- One message may have many dead letters: (source_table, source_id) is not unique.
CREATE TABLE wh_dead_letters (
    dead_letter_id            uuid        PRIMARY KEY,
    source_table              text        NOT NULL,
    source_id                 uuid        NOT NULL,
    stream_id                 uuid,
    message_type              text        NOT NULL,
    destination               text,
    perspective_name          text,
    envelope                  jsonb       NOT NULL,
    metadata                  jsonb       NOT NULL DEFAULT '{}'::jsonb,
    failure_reason            integer     NOT NULL,
    error_text                text,
    attempts_when_dlq         integer     NOT NULL,
    dead_lettered_at          timestamptz NOT NULL DEFAULT now(),
    dead_lettered_by          uuid,
    recovery_status           integer     NOT NULL DEFAULT 0,
    recovery_attempts         integer     NOT NULL DEFAULT 0,
    last_recovery_at          timestamptz,
    next_recovery_at          timestamptz,
    recovered_at              timestamptz,
    generation                text        NOT NULL,
    retried_on_generations    text[]      NOT NULL DEFAULT '{}'::text[],
    operator_disposition      integer     NOT NULL DEFAULT 0,
    operator_notes            text,
    operator_actor            text,
    error_fingerprint         varchar(16),
    error_fingerprint_version smallint,
    stack_id                  varchar(16)
);

CREATE TABLE wh_dead_letter_summary (
    error_fingerprint varchar(16) NOT NULL,
    source_table      text        NOT NULL,
    message_type      text        NOT NULL,
    occurrence_count  bigint      NOT NULL,
    first_seen_at     timestamptz NOT NULL,
    last_seen_at      timestamptz NOT NULL,
    sample_error_text text        NOT NULL,
    PRIMARY KEY (error_fingerprint, source_table, message_type)
);

CREATE TABLE wh_dlq_probe_campaigns (
    fingerprint      varchar(16) NOT NULL,
    generation       text        NOT NULL,
    started_at       timestamptz NOT NULL DEFAULT now(),
    probe_ids        uuid[]      NOT NULL,
    verdict          integer     NOT NULL DEFAULT 0,
    probes_succeeded integer     NOT NULL DEFAULT 0,
    probes_failed    integer     NOT NULL DEFAULT 0,
    verdict_at       timestamptz,
    wave             integer     NOT NULL DEFAULT 0,
    wave_started_at  timestamptz,
    PRIMARY KEY (fingerprint, generation)
);

CREATE TABLE wh_stack_frames (
    frame_id   bigint      GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    frame      text        NOT NULL UNIQUE,
    first_seen timestamptz NOT NULL DEFAULT now()
);

CREATE TABLE wh_stacks (
    stack_id          varchar(16) PRIMARY KEY,
    frame_count       integer     NOT NULL,
    is_prose          boolean     NOT NULL,
    first_seen        timestamptz NOT NULL DEFAULT now(),
    last_seen         timestamptz,
    total_occurrences bigint      NOT NULL DEFAULT 0
);

CREATE TABLE wh_stack_daily (
    stack_id    varchar(16) NOT NULL,
    day         date        NOT NULL,
    occurrences bigint      NOT NULL DEFAULT 0,
    PRIMARY KEY (stack_id, day)
);

CREATE TABLE wh_stack_links (
    stack_id varchar(16) NOT NULL,
    position integer     NOT NULL,
    frame_id bigint      NOT NULL,
    PRIMARY KEY (stack_id, position)
);

-- Instances, and what they own. Only C# fills the tables of roles and partitions.

CREATE TABLE wh_service_instances (
    instance_id              uuid         PRIMARY KEY,
    service_name             varchar(200) NOT NULL,
    host_name                varchar(200) NOT NULL,
    process_id               integer      NOT NULL,
    started_at               timestamptz  NOT NULL DEFAULT now(),
    last_heartbeat_at        timestamptz  NOT NULL DEFAULT now(),
    metadata                 jsonb,
    lifecycle_phase          text,
    library_version          text,
    connection_mode          text,
    startup_stage            smallint,
    startup_stage_entered_at timestamptz,
    startup_stage_message    text,
    application_version      text,
    liveness_window_seconds  integer,
    incompatibility_override text
);

CREATE TABLE wh_instance_evictions (
    instance_id             uuid        PRIMARY KEY,
    evicted_at              timestamptz NOT NULL DEFAULT now(),
    reason                  text,
    evicted_by              uuid,
    last_heartbeat_at       timestamptz,
    liveness_window_seconds integer
);

CREATE TABLE wh_active_streams (
    stream_id            uuid        PRIMARY KEY,
    partition_number     integer     NOT NULL,
    assigned_instance_id uuid,
    lease_expiry         timestamptz,
    created_at           timestamptz NOT NULL DEFAULT now(),
    last_activity_at     timestamptz NOT NULL DEFAULT now()
);

CREATE TABLE wh_role_assignments (
    role                      text        PRIMARY KEY,
    holder_instance_id        uuid,
    epoch                     bigint      NOT NULL DEFAULT 0,
    assigned_at               timestamptz,
    renewed_at                timestamptz,
    lease_expires_at          timestamptz,
    lease                     interval,
    election_count            bigint      NOT NULL DEFAULT 0,
    last_holder_instance_id   uuid,
    last_vacated_at           timestamptz,
    last_vacated_reason       text,
    holder_version_key        integer[],
    drain_requested_at        timestamptz,
    drain_requested_by        uuid,
    duty_backend_pid          integer,
    duty_backend_started_at   timestamptz,
    bridge_backend_pid        integer,
    bridge_backend_started_at timestamptz,
    last_vacated_fleet_wide   boolean     NOT NULL DEFAULT false,
    progress_window           interval,
    progress_epoch            bigint
);

CREATE TABLE wh_published_partition_assignment (
    singleton            boolean     PRIMARY KEY DEFAULT true CHECK (singleton),
    role                 text        NOT NULL,
    epoch                bigint      NOT NULL,
    revision             bigint      NOT NULL,
    assigner_instance_id uuid        NOT NULL,
    members              uuid[]      NOT NULL,
    published_at         timestamptz NOT NULL,
    lease                interval    NOT NULL,
    lease_expires_at     timestamptz NOT NULL,
    partition_owners     smallint[]
);

CREATE TABLE wh_partition_ownership (
    partition_number       integer     PRIMARY KEY,
    owner_instance_id      uuid        NOT NULL,
    epoch                  bigint      NOT NULL,
    state                  text        NOT NULL DEFAULT 'active',
    next_owner_instance_id uuid,
    handover_deadline      timestamptz
);

CREATE TABLE wh_notify_state (
    instance_id         uuid        NOT NULL,
    payload_kind        text        NOT NULL,
    last_work_at        timestamptz,
    last_attempt_at     timestamptz,
    rapid_run           integer     NOT NULL DEFAULT 0,
    effective_window_ms integer,
    suppressed_count    bigint      NOT NULL DEFAULT 0,
    fired_count         bigint      NOT NULL DEFAULT 0,
    PRIMARY KEY (instance_id, payload_kind)
);

CREATE TABLE wh_doorbell_queue (
    id        bigint      GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    channel   text        NOT NULL,
    payload   text        NOT NULL DEFAULT '',
    queued_at timestamptz NOT NULL DEFAULT now()
);

-- The service's own bookkeeping

CREATE TABLE wh_settings (
    setting_key   varchar(200) PRIMARY KEY,
    setting_value text         NOT NULL,
    value_type    varchar(50)  NOT NULL,
    description   text,
    updated_at    timestamptz  NOT NULL DEFAULT now(),
    updated_by    varchar(200)
);

INSERT INTO wh_settings (setting_key, setting_value, value_type, description) VALUES
    ('sql_log_level', '2', 'integer', 'Lowest level that SQL functions write to wh_log'),
    ('debug_mode', 'false', 'boolean', 'Keep finished work rows instead of deleting them'),
    ('dedup_retention_days', '30', 'integer', 'Days a seen message id is remembered'),
    ('stuck_inbox_retention_days', '7', 'integer', 'Days before an unleased inbox row is deleted'),
    ('abandoned_stream_hours', '1', 'integer', 'Hours before an ownerless stream is forgotten'),
    ('ephemeral_rewind_grace_seconds', '300', 'integer', 'Seconds an ephemeral body outlives its use'),
    ('dead_letter_retention_days', '7', 'integer', 'Days a recovered dead letter is kept'),
    ('instance_eviction_retention_hours', '24', 'integer', 'Hours an eviction is remembered'),
    ('orphan_perspective_grace_hours', '1', 'integer', 'Hours before a perspective event without its event is reaped'),
    ('clr_type_name_format_version', '3', 'integer', 'Form in which type names are stored'),
    ('notify_debounce_seconds', '7', 'integer', 'Seconds after work in which a ring may be left out'),
    ('notify_debounce_floor_ms', '50', 'integer', 'Shortest debounce window'),
    ('notify_rapid_gap_ms', '100', 'integer', 'Rings closer than this count as one burst'),
    ('notify_churn_run', '5', 'integer', 'Length of a burst that widens the window');

CREATE TABLE wh_log (
    log_id        bigserial    PRIMARY KEY,
    logged_at     timestamptz  NOT NULL DEFAULT now(),
    log_level     integer      NOT NULL,
    source        varchar(50)  NOT NULL,
    event_id      uuid,
    message_id    uuid,
    event_type    varchar(500),
    error_message text         NOT NULL,
    metadata      jsonb
);

-- The check keeps the table at one row: the only key allowed is true.
CREATE TABLE wh_service_config (
    single_row   boolean     PRIMARY KEY DEFAULT true CHECK (single_row),
    service_id   uuid        NOT NULL DEFAULT gen_random_uuid(),
    service_name text        NOT NULL DEFAULT 'unknown',
    created_at   timestamptz NOT NULL DEFAULT now()
);

-- Without this row the inbox trigger has no source to fill in, and every insert fails.
INSERT INTO wh_service_config DEFAULT VALUES;

CREATE TABLE wh_schema_migrations (
    file_name          varchar(200) PRIMARY KEY,
    content_hash       varchar(64)  NOT NULL,
    version_id         integer      NOT NULL,
    status             smallint     NOT NULL DEFAULT 0,
    status_description text,
    previous_content   text,
    execution_order    integer,
    applied_at         timestamptz  NOT NULL DEFAULT now(),
    updated_at         timestamptz  NOT NULL DEFAULT now()
);

CREATE TABLE wh_schema_versions (
    id                  serial       PRIMARY KEY,
    library_version     varchar(50)  NOT NULL,
    application_version varchar(200),
    notes               text,
    applied_at          timestamptz  NOT NULL DEFAULT now(),
    UNIQUE (library_version, application_version)
);

-- The prefix `stand-alone` tells whizbang that no service created these tables.
INSERT INTO wh_schema_versions (library_version, notes)
VALUES ('stand-alone-e-plus-6', 'December 2026 schema with the library''s indexes, written by the operator CLI');
