-- Which instances are alive, and which of them may work (facts §1.7).

-- p_lease_expiry is accepted and ignored.
CREATE FUNCTION register_instance_heartbeat(
    p_instance_id uuid, p_service_name varchar, p_host_name varchar, p_process_id integer,
    p_metadata jsonb, p_now timestamptz, p_lease_expiry timestamptz)
RETURNS void
LANGUAGE sql
SET search_path FROM CURRENT
AS $$
    INSERT INTO wh_service_instances AS i (
        instance_id, service_name, host_name, process_id,
        started_at, last_heartbeat_at, metadata)
    VALUES (p_instance_id, p_service_name, p_host_name, p_process_id,
            p_now, p_now, p_metadata)
    ON CONFLICT (instance_id) DO UPDATE
    SET last_heartbeat_at = excluded.last_heartbeat_at,
        metadata = COALESCE(excluded.metadata, i.metadata)
$$;

-- Position of the caller among the live instances, counted from 0 by instance id.
CREATE FUNCTION calculate_instance_rank(p_instance_id uuid, p_stale_cutoff timestamptz)
RETURNS TABLE (instance_rank integer, active_instance_count integer)
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
BEGIN
    RETURN QUERY
    SELECT live.place, live.total
    FROM (SELECT i.instance_id,
                 (row_number() OVER (ORDER BY i.instance_id) - 1)::integer AS place,
                 (count(*) OVER ())::integer AS total
          FROM wh_service_instances i
          WHERE i.last_heartbeat_at >= p_stale_cutoff) live
    WHERE live.instance_id = p_instance_id;

    IF NOT FOUND THEN
        RAISE EXCEPTION 'instance % has no live heartbeat', p_instance_id;
    END IF;
END
$$;

CREATE FUNCTION wh_direct_alive_lock_holders()
RETURNS TABLE (instance_id uuid)
LANGUAGE sql STABLE
SET search_path FROM CURRENT
AS $$
    SELECT i.instance_id
    FROM wh_service_instances i
    WHERE i.connection_mode = 'direct'
      AND hashtext('wh_instance_alive:' || i.instance_id)::bigint & 4294967295 IN (
          SELECT l.objid::bigint FROM pg_locks l
          WHERE l.locktype = 'advisory' AND l.objsubid = 1 AND l.granted)
$$;

-- The lock keeps a direct connection alive for five minutes or two windows, whichever is longer.
CREATE FUNCTION wh_instance_liveness(p_instance wh_service_instances, p_alive_lock_held boolean)
RETURNS boolean
LANGUAGE sql STABLE
SET search_path FROM CURRENT
AS $$
    SELECT CASE WHEN p_instance.connection_mode = 'direct' THEN
        p_instance.last_heartbeat_at >= now() - interval '30 seconds'
        OR (p_alive_lock_held AND p_instance.last_heartbeat_at > now() - GREATEST(
                interval '5 minutes', make_interval(secs => 2 * p_instance.liveness_window_seconds)))
    ELSE
        p_instance.last_heartbeat_at
            >= now() - make_interval(secs => COALESCE(p_instance.liveness_window_seconds, 30))
    END
$$;

-- An instance says itself how long it may be silent, because its heartbeats come late behind a pooler. The locks are
-- read only if the heartbeat alone is not enough.
CREATE FUNCTION wh_instance_is_live(p_instance_id uuid)
RETURNS boolean
LANGUAGE sql STABLE
SET search_path FROM CURRENT
AS $$
    SELECT COALESCE((
        SELECT CASE WHEN wh_instance_liveness(i, false) THEN true
                    WHEN wh_instance_liveness(i, true)
                    THEN i.instance_id IN (SELECT h.instance_id FROM wh_direct_alive_lock_holders() h) END
        FROM wh_service_instances i
        WHERE i.instance_id = p_instance_id), false)
$$;

CREATE FUNCTION wh_live_instance_ids()
RETURNS TABLE (instance_id uuid)
LANGUAGE sql STABLE
SET search_path FROM CURRENT
AS $$
    SELECT i.instance_id FROM wh_service_instances i WHERE wh_instance_is_live(i.instance_id)
$$;

CREATE VIEW wh_live_instances AS
    SELECT l.instance_id FROM wh_live_instance_ids() AS l (instance_id);

-- Neither this function nor the next checks that the instance is alive.
CREATE FUNCTION wh_instance_is_eligible_for_work(p_instance wh_service_instances)
RETURNS boolean
LANGUAGE sql IMMUTABLE
SET search_path FROM CURRENT
AS $$
    SELECT COALESCE(p_instance.startup_stage IN (60, 70), true)
       AND COALESCE(p_instance.lifecycle_phase IN ('AcceptingCommands', 'Running'), true)
$$;

-- An instance that is shutting down may still claim, so that it can drain.
CREATE FUNCTION wh_instance_may_claim(p_instance wh_service_instances)
RETURNS boolean
LANGUAGE sql IMMUTABLE
SET search_path FROM CURRENT
AS $$
    SELECT wh_instance_is_eligible_for_work(p_instance)
        OR (p_instance.startup_stage = 80 OR p_instance.lifecycle_phase = 'Stopping') IS TRUE
$$;

CREATE FUNCTION wh_instance_startup_stages()
RETURNS TABLE (instance_id uuid, service_name text, host_name text, startup_stage smallint,
               stage_name text, stage_position integer, stage_count integer,
               startup_stage_message text, startup_stage_entered_at timestamptz,
               time_in_stage interval, lifecycle_phase text, eligible_for_work boolean)
LANGUAGE sql STABLE
SET search_path FROM CURRENT
AS $$
    SELECT i.instance_id, i.service_name::text, i.host_name::text, i.startup_stage,
           stage.name, stage.place::integer, 9, i.startup_stage_message, i.startup_stage_entered_at,
           now() - i.startup_stage_entered_at, i.lifecycle_phase, wh_instance_is_eligible_for_work(i)
    FROM wh_service_instances i
    LEFT JOIN unnest(ARRAY['Preflight', 'Elect', 'Migrate', 'Converge', 'Coordinate', 'Accept commands',
                           'Running', 'Draining', 'Stopped']) WITH ORDINALITY AS stage (name, place)
        ON stage.place * 10 = i.startup_stage
    ORDER BY i.instance_id
$$;
