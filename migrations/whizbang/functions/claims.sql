-- How an instance takes work (facts §4 and §17.2). Each claim adds one attempt.
--
-- A row is free if it is unprocessed, has no running lease and isn't scheduled for later. Its status and its attempts
-- don't matter. The owner of its stream takes it, or else the instance whose rank its partition falls to.
--
-- With a partition map, only the owner of an active partition claims its rows, and a row without a partition is
-- anybody's. Whether the map is valid and the instance may claim is for the caller to check.

-- A stream keeps its recorded owner for as long as that instance is registered, even if it is no longer live.
CREATE FUNCTION wh_lease_claimed_streams(
    p_instance_id uuid, p_now timestamptz, p_lease_expiry timestamptz,
    p_stream_ids uuid[], p_partition_numbers integer[])
RETURNS integer
LANGUAGE sql
SET search_path FROM CURRENT
AS $$
    WITH leased AS (
        INSERT INTO wh_active_streams AS a (
            stream_id, partition_number, assigned_instance_id, lease_expiry, last_activity_at)
        SELECT claimed.stream_id,
               COALESCE(min(claimed.partition_number), compute_partition(claimed.stream_id)),
               p_instance_id, p_lease_expiry, p_now
        FROM unnest(p_stream_ids, p_partition_numbers) AS claimed (stream_id, partition_number)
        WHERE claimed.stream_id IS NOT NULL
        GROUP BY claimed.stream_id
        ORDER BY claimed.stream_id
        ON CONFLICT (stream_id) DO UPDATE
        SET assigned_instance_id = excluded.assigned_instance_id,
            lease_expiry = excluded.lease_expiry,
            last_activity_at = excluded.last_activity_at
        WHERE a.assigned_instance_id = p_instance_id
           OR NOT EXISTS (SELECT FROM wh_service_instances i WHERE i.instance_id = a.assigned_instance_id)
        RETURNING 1
    )
    SELECT count(*)::integer FROM leased
$$;

-- The streams that a live instance holds under an unexpired lease. Only these matter to the outbox and the inbox.
CREATE FUNCTION _wh_held_streams(p_now timestamptz)
RETURNS TABLE (stream_id uuid, instance_id uuid)
LANGUAGE sql STABLE
SET search_path FROM CURRENT
AS $$
    SELECT a.stream_id, a.assigned_instance_id
    FROM wh_active_streams a
    WHERE a.lease_expiry > p_now AND a.assigned_instance_id IN (SELECT l.instance_id FROM wh_live_instances l)
$$;

-- A row's place in the order of its stream. A row without a position comes last.
CREATE FUNCTION _wh_outbox_place(o wh_outbox)
RETURNS numeric
LANGUAGE sql STABLE
AS $$
    SELECT COALESCE(o.emission_position, 9223372036854775807)::numeric
$$;

-- Looks at only the first due rows, blocked or not, and serves a stream only if one of its rows is both among those and
-- free (facts §16.6). It then takes every row that may run, oldest first, whatever p_run_length says. The result is
-- deliberately in the wrong order, because the service sorts the rows when it fetches them.
CREATE FUNCTION _wh_claim_outbox(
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

-- p_partition_owners is accepted and ignored.
CREATE FUNCTION claim_orphaned_outbox(
    p_instance_id uuid, p_instance_rank integer, p_active_instance_count integer,
    p_lease_expiry timestamptz, p_now timestamptz, p_partition_count integer,
    p_stale_cutoff timestamptz, p_max_rows integer DEFAULT NULL,
    p_run_length integer DEFAULT 1, p_max_heads integer DEFAULT NULL,
    p_ledger_deferred boolean DEFAULT false, p_partition_owners smallint[] DEFAULT NULL)
RETURNS TABLE (message_id uuid, stream_id uuid, partition_number integer)
LANGUAGE sql
SET search_path FROM CURRENT
AS $$
    SELECT * FROM _wh_claim_outbox(
        p_instance_id, p_instance_rank, p_active_instance_count, p_lease_expiry, p_now, p_partition_count,
        p_stale_cutoff, p_max_rows, p_run_length, p_max_heads, p_ledger_deferred)
$$;

-- Serves streams with an interactive row first, and background work last unless it has waited five minutes. Within each
-- of these bands, commands go before events, and the streams take turns. A stream's rows go by their arrival.
--
-- Idle events are left alone, except for the oldest p_idle_max_rows and those that a later row of their stream needs.
CREATE FUNCTION _wh_claim_inbox(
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
    v_has_rival  boolean := EXISTS (SELECT FROM _wh_held_streams(p_now) held WHERE held.instance_id <> p_instance_id);
    v_ids        uuid[];
    v_streams    uuid[];
    v_partitions integer[];
BEGIN
    WITH due AS MATERIALIZED (
        SELECT s.message_id, s.stream_id, s.received_at, s.is_event, COALESCE(s.stream_id, s.message_id) AS lane,
               s.priority > 399 AND s.is_event AND s.instance_id IS NULL AS is_idle,
               CASE WHEN s.priority <= 99 THEN 1
                    WHEN s.priority <= 199 OR s.received_at < p_now - interval '5 minutes' THEN 2
                    ELSE 3 END AS band
        FROM wh_inbox_state s
        LEFT JOIN _wh_held_streams(p_now) held ON held.stream_id = s.stream_id
        WHERE s.processed_at IS NULL
          AND (s.instance_id IS NULL OR s.lease_expiry < p_now)
          AND (s.scheduled_for IS NULL OR s.scheduled_for <= p_now)
          AND CASE WHEN v_by_map THEN s.partition_number IS NULL OR wh_i_own(s.partition_number, p_instance_id) IS NOT NULL
                   WHEN held.instance_id IS NOT NULL THEN held.instance_id = p_instance_id
                   -- A row without a stream counts as held by anyone who holds a stream.
                   WHEN s.stream_id IS NULL AND v_has_rival THEN false
                   ELSE p_allow_steal OR s.partition_number IS NULL
                        OR s.partition_number % GREATEST(p_active_instance_count, 1) = p_instance_rank END
    ), ranked AS (
        SELECT d.*, min(d.band) OVER (PARTITION BY d.lane) AS lane_band,
               row_number() OVER (PARTITION BY d.lane, d.is_event ORDER BY d.received_at, d.message_id) AS turn,
               bool_and(d.is_idle) OVER (PARTITION BY d.lane ORDER BY d.received_at DESC, d.message_id DESC) AS can_wait,
               row_number() OVER (PARTITION BY d.is_idle ORDER BY d.received_at, d.message_id) AS idle_place
        FROM due d
    ), locked AS (
        SELECT s.message_id, s.instance_id IS NOT NULL AND s.error IS NULL AS ended_unreported
        FROM wh_inbox_state s
        JOIN ranked r ON r.message_id = s.message_id
        WHERE s.processed_at IS NULL
          AND (s.instance_id IS NULL OR s.lease_expiry < p_now)
          AND (NOT r.can_wait OR r.idle_place <= p_idle_max_rows)
          -- An interactive row without a stream is never claimed, and crowds out all streams that aren't interactive.
          AND (r.lane_band = 1 AND r.stream_id IS NOT NULL
               OR NOT EXISTS (SELECT FROM due d WHERE d.stream_id IS NULL AND d.band = 1))
        ORDER BY r.lane_band, r.is_event, r.turn, r.received_at, r.message_id
        LIMIT p_max_rows
        FOR UPDATE OF s SKIP LOCKED
    ), claimed AS (
        UPDATE wh_inbox_state s
        SET instance_id = p_instance_id,
            lease_expiry = p_lease_expiry,
            attempts = s.attempts + 1,
            failure_reason = CASE WHEN locked.ended_unreported THEN 6 ELSE s.failure_reason END,
            error = CASE WHEN locked.ended_unreported
                         THEN format('Attempt %s ended without a reported outcome '
                                     '(lease of %s ran out)', s.attempts, s.instance_id)
                         ELSE s.error END
        FROM locked
        WHERE s.message_id = locked.message_id
        RETURNING s.message_id, s.stream_id, s.partition_number
    )
    SELECT array_agg(c.message_id ORDER BY c.message_id),
           array_agg(c.stream_id ORDER BY c.message_id),
           array_agg(c.partition_number ORDER BY c.message_id)
    INTO v_ids, v_streams, v_partitions
    FROM claimed c;

    IF NOT p_ledger_deferred THEN
        PERFORM wh_lease_claimed_streams(p_instance_id, p_now, p_lease_expiry, v_streams, v_partitions);
    END IF;
    RETURN QUERY SELECT * FROM unnest(v_ids, v_streams, v_partitions);
END
$$;

-- Events run by their version, commands as they arrived. The first run of a message decides on its derivation scheme.
CREATE FUNCTION claim_orphaned_inbox(
    p_instance_id uuid, p_instance_rank integer, p_active_instance_count integer,
    p_lease_expiry timestamptz, p_now timestamptz, p_partition_count integer,
    p_stale_cutoff timestamptz, p_max_rows integer DEFAULT NULL,
    p_allow_steal boolean DEFAULT false, p_idle_max_rows integer DEFAULT 0,
    p_ledger_deferred boolean DEFAULT false, p_partition_owners smallint[] DEFAULT NULL,
    p_derivation_scheme smallint DEFAULT NULL)
RETURNS TABLE (message_id uuid, stream_id uuid, partition_number integer)
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
#variable_conflict use_column
DECLARE
    v_ids uuid[] := ARRAY(SELECT c.message_id FROM _wh_claim_inbox(
        p_instance_id, p_instance_rank, p_active_instance_count, p_lease_expiry, p_now, p_partition_count,
        p_stale_cutoff, p_max_rows, p_allow_steal, p_idle_max_rows, p_ledger_deferred) c);
BEGIN
    UPDATE wh_inbox_state s
    SET derivation_scheme = p_derivation_scheme
    WHERE s.message_id = ANY (v_ids) AND s.derivation_scheme IS NULL AND p_derivation_scheme IS NOT NULL;

    RETURN QUERY
    SELECT i.message_id, i.stream_id, s.partition_number
    FROM wh_inbox i
    JOIN wh_inbox_state s ON s.message_id = i.message_id
    LEFT JOIN wh_event_store e ON e.event_id = i.message_id AND i.is_event
    WHERE i.message_id = ANY (v_ids)
    ORDER BY e.version, i.arrival_position;
END
$$;

-- An earlier item of the same stream and projection blocks while it is leased or scheduled for later. Like the outbox's
-- claim, this one looks at only the first due items. A stream's owner counts while it is live, whatever the stream's
-- lease says. Idle items are leased like any other.
CREATE FUNCTION claim_orphaned_perspective_events(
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

-- How a worker that is draining a stream takes more items. It passes over an item that is scheduled for later, and takes
-- those behind it.
CREATE FUNCTION claim_and_fetch_pending_perspective_events(
    p_stream_id uuid, p_perspective_name text, p_instance_id uuid, p_lease_expiry timestamptz, p_now timestamptz)
RETURNS TABLE (out_event_work_id uuid, out_event_id uuid, out_commit_sequence bigint)
LANGUAGE sql
SET search_path FROM CURRENT
AS $$
    UPDATE wh_perspective_events w
    SET instance_id = p_instance_id, lease_expiry = p_lease_expiry, claimed_at = p_now, attempts = w.attempts + 1
    WHERE w.event_work_id IN (
        SELECT free.event_work_id
        FROM wh_perspective_events free
        JOIN wh_event_store e ON e.event_id = free.event_id AND e.commit_sequence IS NOT NULL
        WHERE free.stream_id = p_stream_id AND free.perspective_name = p_perspective_name
          AND free.processed_at IS NULL
          AND (free.instance_id IS NULL OR free.lease_expiry < p_now)
          AND (free.scheduled_for IS NULL OR free.scheduled_for <= p_now)
        FOR UPDATE OF free SKIP LOCKED);

    SELECT w.event_work_id, w.event_id, e.commit_sequence
    FROM wh_perspective_events w
    JOIN wh_event_store e ON e.event_id = w.event_id AND e.commit_sequence IS NOT NULL
    WHERE w.stream_id = p_stream_id AND w.perspective_name = p_perspective_name
      AND w.instance_id = p_instance_id AND w.processed_at IS NULL
    ORDER BY e.version;
$$;
