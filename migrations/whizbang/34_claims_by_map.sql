-- Claims follow the partition map if the service has switched to it (facts sections 1.19 and 4).
--
-- Only the owner of an active partition claims its rows, and a row without a partition is anybody's. The other rules are
-- those of 17_claims_in_runs. Whether the map is valid and the instance may claim is for the caller to check.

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
    v_ids        uuid[];
    v_streams    uuid[];
    v_partitions integer[];
BEGIN
    WITH free AS (
        SELECT o.message_id,
               row_number() OVER (
                   PARTITION BY COALESCE(o.stream_id, o.message_id)
                   ORDER BY _wh_outbox_place(o), o.message_id) AS place
        FROM wh_outbox o
        LEFT JOIN wh_active_streams a ON a.stream_id = o.stream_id
        WHERE o.processed_at IS NULL
          AND o.coalesce_group IS NULL
          AND (o.instance_id IS NULL OR o.lease_expiry < p_now)
          AND (o.scheduled_for IS NULL OR o.scheduled_for <= p_now)
          AND CASE WHEN v_by_map THEN
                  o.partition_number IS NULL OR wh_i_own(o.partition_number, p_instance_id) IS NOT NULL
              ELSE
                  (a.assigned_instance_id = p_instance_id
                   OR ((o.partition_number IS NULL
                        OR o.partition_number % GREATEST(p_active_instance_count, 1)
                           = p_instance_rank)
                       AND (a.lease_expiry > p_now AND a.assigned_instance_id IN (
                                SELECT l.instance_id FROM wh_live_instances l)) IS NOT TRUE))
              END
          AND NOT EXISTS (
              SELECT FROM wh_outbox e
              WHERE e.stream_id = o.stream_id
                AND e.created_at < o.created_at
                AND e.processed_at IS NULL
                AND e.coalesce_group IS NULL
                AND e.scheduled_for > p_now)
    ), locked AS (
        SELECT o.message_id
        FROM wh_outbox o
        JOIN free f ON f.message_id = o.message_id AND f.place <= p_run_length
        WHERE o.processed_at IS NULL
          AND (o.instance_id IS NULL OR o.lease_expiry < p_now)
          AND (o.scheduled_for IS NULL OR o.scheduled_for <= p_now)
        ORDER BY _wh_outbox_place(o), o.message_id
        LIMIT p_max_rows
        FOR UPDATE OF o SKIP LOCKED
    ), claimed AS (
        UPDATE wh_outbox o
        SET instance_id = p_instance_id,
            lease_expiry = p_lease_expiry,
            attempts = o.attempts + 1
        FROM locked
        WHERE o.message_id = locked.message_id
        RETURNING o.message_id, o.stream_id, o.partition_number, _wh_outbox_place(o) AS place
    )
    SELECT array_agg(c.message_id ORDER BY c.place, c.message_id),
           array_agg(c.stream_id ORDER BY c.place, c.message_id),
           array_agg(c.partition_number ORDER BY c.place, c.message_id)
    INTO v_ids, v_streams, v_partitions
    FROM claimed c;

    IF NOT p_ledger_deferred THEN
        PERFORM wh_lease_claimed_streams(
            p_instance_id, p_now, p_lease_expiry, v_streams, v_partitions);
    END IF;
    RETURN QUERY SELECT * FROM unnest(v_ids, v_streams, v_partitions);
END
$$;

CREATE OR REPLACE FUNCTION _wh_claim_inbox(
    p_instance_id uuid, p_instance_rank integer, p_active_instance_count integer,
    p_lease_expiry timestamptz, p_now timestamptz, p_partition_count integer,
    p_stale_cutoff timestamptz, p_max_rows integer DEFAULT NULL,
    p_allow_steal boolean DEFAULT false, p_idle_max_rows integer DEFAULT 0,
    p_ledger_deferred boolean DEFAULT false)
RETURNS TABLE (message_id uuid, stream_id uuid, partition_number integer)
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
#variable_conflict use_column
DECLARE
    v_by_map     boolean := wh_partition_ownership_by_map();
    v_ids        uuid[];
    v_streams    uuid[];
    v_partitions integer[];
BEGIN
    WITH free AS (
        SELECT s.message_id, s.instance_id IS NOT NULL AND s.error IS NULL AS ended_unreported
        FROM wh_inbox_state s
        WHERE s.processed_at IS NULL
          AND (s.instance_id IS NULL OR s.lease_expiry < p_now)
          AND (s.scheduled_for IS NULL OR s.scheduled_for <= p_now)
          AND CASE WHEN v_by_map THEN
                  s.partition_number IS NULL OR wh_i_own(s.partition_number, p_instance_id) IS NOT NULL
              ELSE
                  (s.stream_id IN (
                       SELECT a.stream_id FROM wh_active_streams a
                       WHERE a.assigned_instance_id = p_instance_id)
                   OR ((p_allow_steal
                        OR s.partition_number IS NULL
                        OR s.partition_number % GREATEST(p_active_instance_count, 1)
                           = p_instance_rank)
                       AND s.stream_id NOT IN (
                           SELECT a.stream_id
                           FROM wh_active_streams a
                           JOIN wh_live_instances l ON l.instance_id = a.assigned_instance_id
                           WHERE a.assigned_instance_id <> p_instance_id
                             AND a.lease_expiry > p_now)))
              END
          AND ((s.priority <= 99 AND s.stream_id IS NOT NULL)
               OR NOT EXISTS (
                   SELECT FROM wh_inbox_state u
                   WHERE u.stream_id IS NULL AND u.priority <= 99 AND u.processed_at IS NULL))
        ORDER BY s.priority, s.received_at, s.message_id
        LIMIT p_max_rows
        FOR UPDATE OF s SKIP LOCKED
    ), claimed AS (
        UPDATE wh_inbox_state s
        SET instance_id = p_instance_id,
            lease_expiry = p_lease_expiry,
            attempts = s.attempts + 1,
            failure_reason = CASE WHEN free.ended_unreported THEN 6 ELSE s.failure_reason END,
            error = CASE WHEN free.ended_unreported
                         THEN format('Attempt %s ended without a reported outcome '
                                     '(lease of %s ran out)', s.attempts, s.instance_id)
                         ELSE s.error END
        FROM free
        WHERE s.message_id = free.message_id
        RETURNING s.message_id, s.stream_id, s.partition_number
    )
    SELECT array_agg(c.message_id ORDER BY c.message_id),
           array_agg(c.stream_id ORDER BY c.message_id),
           array_agg(c.partition_number ORDER BY c.message_id)
    INTO v_ids, v_streams, v_partitions
    FROM claimed c;

    IF NOT p_ledger_deferred THEN
        PERFORM wh_lease_claimed_streams(
            p_instance_id, p_now, p_lease_expiry, v_streams, v_partitions);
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
    WITH free AS (
        SELECT e.event_work_id, e.stream_id, e.created_at
        FROM wh_perspective_events e
        LEFT JOIN wh_active_streams a ON a.stream_id = e.stream_id
        WHERE e.processed_at IS NULL
          AND (e.instance_id IS NULL OR e.lease_expiry < p_now)
          AND (e.scheduled_for IS NULL OR e.scheduled_for <= p_now)
          AND CASE WHEN v_by_map THEN
                  e.partition_number IS NULL OR wh_i_own(e.partition_number, p_instance_id) IS NOT NULL
              ELSE
                  (a.assigned_instance_id = p_instance_id
                   OR (e.partition_number % GREATEST(p_active_instance_count, 1) = p_instance_rank
                       AND NOT EXISTS (
                           SELECT FROM wh_service_instances owner
                           WHERE owner.instance_id = a.assigned_instance_id)
                       AND NOT EXISTS (
                           SELECT FROM pg_stat_activity session
                           WHERE session.application_name = 'whizbang-' || a.assigned_instance_id)))
              END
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
        GROUP BY f.stream_id
        ORDER BY min(f.created_at), f.stream_id
        LIMIT p_max_streams
    ), locked AS (
        SELECT e.event_work_id
        FROM wh_perspective_events e
        WHERE e.event_work_id IN (SELECT f.event_work_id
                                  FROM free f JOIN streams s ON s.stream_id = f.stream_id)
          AND (e.instance_id IS NULL OR e.lease_expiry < p_now)
          AND (e.scheduled_for IS NULL OR e.scheduled_for <= p_now)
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
        PERFORM wh_lease_claimed_streams(
            p_instance_id, p_now, p_lease_expiry, v_streams, v_partitions);
    END IF;
    RETURN QUERY SELECT * FROM unnest(v_ids, v_streams, v_perspectives, v_partitions);
END
$$;

-- p_epochs is accepted and ignored.
DROP FUNCTION complete_outbox_published;
CREATE FUNCTION complete_outbox_published(
    p_ids uuid[], p_debug_mode boolean DEFAULT false, p_epochs bigint[] DEFAULT NULL)
RETURNS integer
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
DECLARE
    v_done integer;
BEGIN
    PERFORM _wh_settle_recovered_dead_letter(o.recovered_from_dead_letter_id, true, now())
    FROM wh_outbox o
    WHERE o.message_id = ANY (p_ids) AND o.processed_at IS NULL;

    IF p_debug_mode THEN
        UPDATE wh_outbox o
        SET status = o.status | 4, published_at = now(), processed_at = now(),
            instance_id = NULL, lease_expiry = NULL
        WHERE o.message_id = ANY (p_ids) AND o.processed_at IS NULL;
    ELSE
        DELETE FROM wh_outbox o WHERE o.message_id = ANY (p_ids);
    END IF;
    GET DIAGNOSTICS v_done = ROW_COUNT;
    RETURN v_done;
END
$$;
