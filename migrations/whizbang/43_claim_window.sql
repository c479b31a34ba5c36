-- The claims of the outbox and of projections look at only the first due rows, blocked or not (facts §16.6). They serve
-- a stream only if one of its rows is both among those and free. Otherwise they are as in 39_claims.sql.

CREATE OR REPLACE FUNCTION _wh_claim_outbox(
    p_instance_id uuid, p_instance_rank integer, p_active_instance_count integer,
    p_lease_expiry timestamptz, p_now timestamptz, p_partition_count integer,
    p_stale_cutoff timestamptz, p_max_rows integer DEFAULT NULL,
    p_run_length integer DEFAULT 1, p_max_heads integer DEFAULT NULL,
    p_ledger_deferred boolean DEFAULT false)
RETURNS TABLE (message_id uuid, stream_id uuid, partition_number integer)
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
#variable_conflict use_column
DECLARE
    v_by_map     boolean := wh_partition_ownership_by_map();
    v_places     bigint := 8 * LEAST(p_max_heads, p_max_rows)::bigint;
    v_ids        uuid[];
    v_streams    uuid[];
    v_partitions integer[];
BEGIN
    WITH due AS NOT MATERIALIZED (
        SELECT * FROM wh_outbox o
        WHERE o.processed_at IS NULL AND o.coalesce_group IS NULL AND (o.scheduled_for IS NULL OR o.scheduled_for <= p_now)
    ), seen AS (
        (SELECT d.message_id FROM due d WHERE d.instance_id IS NULL ORDER BY d.created_at, d.message_id LIMIT v_places)
        UNION ALL
        (SELECT d.message_id FROM due d WHERE d.instance_id IS NOT NULL AND d.lease_expiry < p_now
         ORDER BY d.lease_expiry, d.created_at, d.message_id LIMIT v_places)
    ), free AS MATERIALIZED (
        SELECT o.message_id, COALESCE(o.stream_id, o.message_id) AS lane
        FROM wh_outbox o
        LEFT JOIN _wh_held_streams(p_now) held ON held.stream_id = o.stream_id
        WHERE o.processed_at IS NULL
          AND o.coalesce_group IS NULL
          AND (o.instance_id IS NULL OR o.lease_expiry < p_now)
          AND (o.scheduled_for IS NULL OR o.scheduled_for <= p_now)
          AND CASE WHEN v_by_map THEN o.partition_number IS NULL OR wh_i_own(o.partition_number, p_instance_id) IS NOT NULL
                   WHEN held.instance_id IS NOT NULL THEN held.instance_id = p_instance_id
                   ELSE o.partition_number IS NULL
                        OR o.partition_number % GREATEST(p_active_instance_count, 1) = p_instance_rank END
          AND NOT EXISTS (
              SELECT FROM wh_outbox earlier
              WHERE earlier.stream_id = o.stream_id
                AND earlier.created_at < o.created_at
                AND earlier.processed_at IS NULL
                AND earlier.coalesce_group IS NULL
                AND earlier.scheduled_for > p_now)
    ), locked AS (
        -- This is the only claim that tests the schedule again when it locks a row.
        SELECT o.message_id
        FROM wh_outbox o
        JOIN free f ON f.message_id = o.message_id
        WHERE f.lane IN (SELECT head.lane FROM free head JOIN seen USING (message_id))
          AND o.processed_at IS NULL
          AND (o.instance_id IS NULL OR o.lease_expiry < p_now)
          AND (o.scheduled_for IS NULL OR o.scheduled_for <= p_now)
        ORDER BY o.created_at, _wh_outbox_place(o), o.message_id
        LIMIT p_max_rows
        FOR UPDATE OF o SKIP LOCKED
    ), claimed AS (
        UPDATE wh_outbox o
        SET instance_id = p_instance_id,
            lease_expiry = p_lease_expiry,
            attempts = o.attempts + 1
        FROM locked
        WHERE o.message_id = locked.message_id
        RETURNING o.message_id, o.stream_id, o.partition_number
    )
    SELECT array_agg(c.message_id ORDER BY c.message_id DESC),
           array_agg(c.stream_id ORDER BY c.message_id DESC),
           array_agg(c.partition_number ORDER BY c.message_id DESC)
    INTO v_ids, v_streams, v_partitions
    FROM claimed c;

    IF NOT p_ledger_deferred THEN
        PERFORM wh_lease_claimed_streams(p_instance_id, p_now, p_lease_expiry, v_streams, v_partitions);
    END IF;
    RETURN QUERY SELECT * FROM unnest(v_ids, v_streams, v_partitions);
END
$$;

CREATE OR REPLACE FUNCTION claim_orphaned_perspective_events(
    p_instance_id uuid, p_lease_expiry timestamptz, p_now timestamptz,
    p_max_streams integer DEFAULT 500, p_instance_rank integer DEFAULT 0,
    p_active_instance_count integer DEFAULT 1, p_max_rows integer DEFAULT NULL,
    p_ledger_deferred boolean DEFAULT false)
RETURNS TABLE (event_work_id uuid, stream_id uuid, perspective_name varchar,
               partition_number integer)
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
#variable_conflict use_column
DECLARE
    v_by_map       boolean := wh_partition_ownership_by_map();
    v_ids          uuid[];
    v_streams      uuid[];
    v_perspectives varchar[];
    v_partitions   integer[];
BEGIN
    WITH seen AS (
        SELECT e.event_work_id
        FROM wh_perspective_events e
        WHERE e.processed_at IS NULL
          AND (e.instance_id IS NULL OR e.lease_expiry < p_now)
          AND (e.scheduled_for IS NULL OR e.scheduled_for <= p_now)
        ORDER BY e.priority, e.event_id
        LIMIT 8 * GREATEST(p_max_streams, 1)::bigint
    ), free AS MATERIALIZED (
        SELECT e.event_work_id, e.stream_id, e.created_at
        FROM wh_perspective_events e
        LEFT JOIN wh_active_streams owner
            ON owner.stream_id = e.stream_id
           AND owner.assigned_instance_id IN (SELECT l.instance_id FROM wh_live_instances l)
        WHERE e.processed_at IS NULL
          AND (e.instance_id IS NULL OR e.lease_expiry < p_now)
          AND (e.scheduled_for IS NULL OR e.scheduled_for <= p_now)
          AND CASE WHEN v_by_map THEN e.partition_number IS NULL OR wh_i_own(e.partition_number, p_instance_id) IS NOT NULL
                   WHEN owner.stream_id IS NOT NULL THEN owner.assigned_instance_id = p_instance_id
                   ELSE e.partition_number % GREATEST(p_active_instance_count, 1) = p_instance_rank END
          AND NOT EXISTS (
              SELECT FROM wh_perspective_events earlier
              WHERE earlier.stream_id = e.stream_id
                AND earlier.perspective_name = e.perspective_name
                AND earlier.event_id < e.event_id
                AND ((earlier.instance_id IS NOT NULL AND earlier.lease_expiry > p_now)
                     OR earlier.scheduled_for > p_now))
    ), streams AS (
        SELECT f.stream_id
        FROM free f
        JOIN seen USING (event_work_id)
        GROUP BY f.stream_id
        ORDER BY min(f.created_at), f.stream_id
        LIMIT p_max_streams
    ), locked AS (
        SELECT e.event_work_id
        FROM wh_perspective_events e
        WHERE e.event_work_id IN (SELECT f.event_work_id FROM free f JOIN streams s ON s.stream_id = f.stream_id)
          AND e.processed_at IS NULL
          AND (e.instance_id IS NULL OR e.lease_expiry < p_now)
        ORDER BY e.stream_id, e.perspective_name, e.event_id
        LIMIT p_max_rows
        FOR UPDATE OF e SKIP LOCKED
    ), claimed AS (
        UPDATE wh_perspective_events e
        SET instance_id = p_instance_id,
            lease_expiry = p_lease_expiry,
            claimed_at = p_now,
            attempts = e.attempts + 1
        FROM locked
        WHERE e.event_work_id = locked.event_work_id
        RETURNING e.event_work_id, e.stream_id, e.perspective_name, e.partition_number
    )
    SELECT array_agg(c.event_work_id ORDER BY c.event_work_id),
           array_agg(c.stream_id ORDER BY c.event_work_id),
           array_agg(c.perspective_name ORDER BY c.event_work_id),
           array_agg(c.partition_number ORDER BY c.event_work_id)
    INTO v_ids, v_streams, v_perspectives, v_partitions
    FROM claimed c;

    IF NOT p_ledger_deferred THEN
        PERFORM wh_lease_claimed_streams(p_instance_id, p_now, p_lease_expiry, v_streams, v_partitions);
    END IF;
    RETURN QUERY SELECT * FROM unnest(v_ids, v_streams, v_perspectives, v_partitions);
END
$$;

INSERT INTO wh_schema_versions (library_version, notes)
VALUES ('stand-alone-e-plus-5', 'December 2026 schema with the claims'' window, written by the operator CLI');
