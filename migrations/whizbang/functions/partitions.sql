-- The holders of roles and the owners of partitions (facts §1.19).

-- A stream's share of the work. The mask keeps the sign bit out of the modulo.
CREATE FUNCTION compute_partition(p_stream_id uuid, p_partition_count integer DEFAULT 10000)
RETURNS integer
LANGUAGE sql IMMUTABLE STRICT PARALLEL SAFE
SET search_path FROM CURRENT
AS $$
    SELECT (hashtext(p_stream_id::text) & 2147483647) % p_partition_count
$$;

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
