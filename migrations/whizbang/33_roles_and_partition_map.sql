-- The holders of roles and the owners of partitions (facts section 1.19). Only C# fills these tables.

CREATE TABLE wh_role_assignments (
    role                      text PRIMARY KEY,
    holder_instance_id        uuid,
    epoch                     bigint  NOT NULL DEFAULT 0,
    assigned_at               timestamptz,
    renewed_at                timestamptz,
    lease_expires_at          timestamptz,
    lease                     interval,
    election_count            bigint  NOT NULL DEFAULT 0,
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
    last_vacated_fleet_wide   boolean NOT NULL DEFAULT false,
    progress_window           interval,
    progress_epoch            bigint
);

CREATE TABLE wh_published_partition_assignment (
    singleton            boolean PRIMARY KEY DEFAULT true CHECK (singleton),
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
    partition_number       integer PRIMARY KEY,
    owner_instance_id      uuid   NOT NULL,
    epoch                  bigint NOT NULL,
    state                  text   NOT NULL DEFAULT 'active',
    next_owner_instance_id uuid,
    handover_deadline      timestamptz
);

-- Why the holder has lost the role, or NULL if it has not. A running statement or the progress window keeps the role
-- after the lease has expired.
CREATE FUNCTION _role_lapse_reason(p_row wh_role_assignments)
RETURNS text
LANGUAGE sql STABLE
SET search_path FROM CURRENT
AS $$
    SELECT CASE
        WHEN p_row.holder_instance_id IS NULL THEN NULL
        WHEN EXISTS (SELECT FROM wh_instance_evictions e WHERE e.instance_id = p_row.holder_instance_id)
            THEN 'evicted'
        WHEN NOT EXISTS (SELECT FROM wh_service_instances i WHERE i.instance_id = p_row.holder_instance_id)
            THEN 'unregistered'
        WHEN p_row.lease_expires_at > now() THEN NULL
        WHEN EXISTS (SELECT FROM pg_stat_activity s
                     WHERE s.pid = p_row.duty_backend_pid
                       AND s.backend_start = p_row.duty_backend_started_at
                       AND s.state = 'active') THEN NULL
        WHEN p_row.progress_epoch = p_row.epoch
             AND p_row.renewed_at + p_row.progress_window > now()
             AND wh_instance_is_live(p_row.holder_instance_id) THEN NULL
        ELSE 'lapsed'
    END
$$;

CREATE FUNCTION wh_role_is_held(p_role text, p_instance_id uuid, p_epoch bigint)
RETURNS boolean
LANGUAGE sql STABLE
SET search_path FROM CURRENT
AS $$
    SELECT EXISTS (
        SELECT FROM wh_role_assignments r
        WHERE r.role = p_role AND r.holder_instance_id = p_instance_id AND r.epoch = p_epoch
          AND _role_lapse_reason(r) IS NULL)
$$;

CREATE FUNCTION wh_partition_ownership_by_map()
RETURNS boolean
LANGUAGE sql STABLE
SET search_path FROM CURRENT
AS $$
    SELECT EXISTS (
        SELECT FROM wh_settings s
        WHERE s.setting_key = 'partition_ownership_mode' AND s.setting_value = 'map')
$$;

-- An expired map stays valid while all its members are alive.
CREATE FUNCTION wh_partition_map_is_valid()
RETURNS boolean
LANGUAGE sql STABLE
SET search_path FROM CURRENT
AS $$
    SELECT EXISTS (
        SELECT FROM wh_published_partition_assignment a
        WHERE a.lease_expires_at > now()
           OR NOT EXISTS (SELECT FROM unnest(a.members) AS m (instance_id)
                          WHERE NOT wh_instance_is_live(m.instance_id)))
$$;

-- The epoch in which the instance owns the partition. NULL if it is not the owner, or is handing the partition over.
CREATE FUNCTION wh_i_own(p_partition_number integer, p_instance_id uuid)
RETURNS bigint
LANGUAGE sql STABLE
SET search_path FROM CURRENT
AS $$
    SELECT o.epoch
    FROM wh_partition_ownership o
    WHERE o.partition_number = p_partition_number % 10000
      AND o.owner_instance_id = p_instance_id
      AND o.state = 'active'
$$;
