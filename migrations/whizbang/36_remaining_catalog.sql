-- The rest of the catalog of era E+: the registry of read models, offloaded bodies, and a few columns and indexes
-- (facts sections 1.13, 1.15, 1.21 and 3.1).

CREATE TABLE wh_perspective_registry (
    id                                 uuid PRIMARY KEY DEFAULT gen_random_uuid(),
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

CREATE INDEX idx_perspective_registry_schema_hash ON wh_perspective_registry (schema_hash);
CREATE INDEX idx_perspective_registry_service_name ON wh_perspective_registry (service_name);
CREATE INDEX idx_perspective_registry_table_name ON wh_perspective_registry (table_name);

CREATE TABLE wh_offload_claims (
    storage_key   text PRIMARY KEY,
    provider_name text        NOT NULL,
    uploaded_at   timestamptz NOT NULL DEFAULT now()
);

CREATE INDEX idx_wh_offload_claims_uploaded_at ON wh_offload_claims (uploaded_at);

ALTER TABLE wh_schedules
    ADD COLUMN catch_up_lookback_ms bigint,
    ADD COLUMN authority_principal_id uuid,
    ADD COLUMN authority_claims jsonb;

CREATE INDEX idx_wh_schedules_key ON wh_schedules (schedule_key) WHERE schedule_key IS NOT NULL;
CREATE INDEX idx_wh_schedules_authority ON wh_schedules (authority_principal_id)
    WHERE authority_principal_id IS NOT NULL;

CREATE INDEX wh_dead_letters_stack_idx ON wh_dead_letters (stack_id) WHERE stack_id IS NOT NULL;

-- The same rows as before, with their fingerprints.
DROP FUNCTION fetch_dead_letters_due;
CREATE FUNCTION fetch_dead_letters_due(p_now timestamptz, p_max integer)
RETURNS TABLE (
    dead_letter_id uuid, source_table text, source_id uuid, stream_id uuid,
    message_type text, failure_reason integer, attempts_when_dlq integer,
    dead_lettered_at timestamptz, recovery_status integer, recovery_attempts integer,
    generation text, error_fingerprint varchar)
LANGUAGE sql STABLE
SET search_path FROM CURRENT
AS $$
    SELECT d.dead_letter_id, d.source_table, d.source_id, d.stream_id,
           d.message_type, d.failure_reason, d.attempts_when_dlq,
           d.dead_lettered_at, d.recovery_status, d.recovery_attempts, d.generation,
           d.error_fingerprint
    FROM wh_dead_letters d
    WHERE d.recovered_at IS NULL
      AND d.recovery_status NOT IN (2, 4)
      AND d.operator_disposition NOT IN (2, 3)
      AND (d.next_recovery_at IS NULL OR d.next_recovery_at <= p_now)
    ORDER BY d.dead_lettered_at
    LIMIT p_max
$$;

INSERT INTO wh_schema_versions (library_version, notes)
VALUES ('stand-alone-e-plus-2', 'Complete December 2026 schema, written by the operator CLI');
