-- Purged, sealed and archived streams, and superseding events (facts sections 1.17 and 1.20).

ALTER TABLE wh_event_store
    ADD COLUMN supersede_key text,
    ADD COLUMN supersede_group text;

-- A perspective_name of * means that the whole stream was erased.
CREATE TABLE wh_stream_purge_markers (
    stream_id        uuid         NOT NULL,
    perspective_name varchar(200) NOT NULL,
    purged_at        timestamptz  NOT NULL DEFAULT now(),
    purge_event_id   uuid,
    purge_id         uuid,
    CONSTRAINT pk_wh_stream_purge_markers PRIMARY KEY (stream_id, perspective_name)
);

CREATE TABLE wh_stream_lifecycle (
    stream_id                 uuid PRIMARY KEY,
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

CREATE INDEX idx_stream_lifecycle_closed ON wh_stream_lifecycle (stream_id)
    WHERE sealed_at IS NOT NULL OR state = 'Archived';

CREATE TABLE wh_stream_type_policies (
    stream_type        text PRIMARY KEY,
    append_to_archived text        NOT NULL,
    synced_at          timestamptz NOT NULL DEFAULT now()
);

CREATE TABLE wh_archive_restore_requests (
    stream_id    uuid PRIMARY KEY REFERENCES wh_stream_lifecycle (stream_id) ON DELETE CASCADE,
    state        text        NOT NULL,
    requested_at timestamptz NOT NULL,
    updated_at   timestamptz NOT NULL,
    attempts     integer     NOT NULL DEFAULT 0,
    error        text
);

CREATE INDEX idx_archive_restore_requests_open ON wh_archive_restore_requests (requested_at)
    WHERE state IN ('Pending', 'Restoring');
