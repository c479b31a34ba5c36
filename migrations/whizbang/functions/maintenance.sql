-- What the service deletes and settles every ten minutes (facts §6.11 and §17.4).
--
-- This is why a parked or long retrying inbox row doesn't last: a failure clears the lease, and an unleased row that is
-- older than the retention is deleted, whatever waits in it.

-- Deletes without a dead letter. A service calls it for the library's own control messages.
CREATE FUNCTION wh_drop_exhausted_inbox_rows(p_message_ids uuid[], p_max_attempts integer)
RETURNS integer
LANGUAGE sql
SET search_path FROM CURRENT
AS $$
    WITH dropped AS (
        DELETE FROM wh_inbox i USING wh_inbox_state s
        WHERE i.message_id = ANY (p_message_ids) AND s.message_id = i.message_id
          AND s.processed_at IS NULL AND s.attempts > p_max_attempts
        RETURNING 1
    )
    SELECT count(*)::integer FROM dropped
$$;

-- p_ephemeral_reap_event_ids is accepted and ignored.
CREATE FUNCTION wh_perform_maintenance(p_ephemeral_reap_event_ids uuid[])
RETURNS TABLE (task_name text, rows_affected bigint, duration_ms double precision, status text)
LANGUAGE plpgsql
SET search_path FROM CURRENT
AS $$
DECLARE
    v_settings      jsonb := (SELECT jsonb_object_agg(s.setting_key, s.setting_value) FROM wh_settings s);
    v_debug_mode    boolean := COALESCE((v_settings ->> 'debug_mode')::boolean, false);
    v_orphaned_by   timestamptz := now() - make_interval(hours => COALESCE((v_settings ->> 'orphan_perspective_grace_hours')::integer, 1));
    v_evidence_from timestamptz := now() - interval '7 days';
BEGIN
    duration_ms := 0;
    status := 'ok';

    task_name := 'outbox';
    DELETE FROM wh_outbox o WHERE o.processed_at IS NOT NULL AND NOT v_debug_mode;
    GET DIAGNOSTICS rows_affected = ROW_COUNT;
    RETURN NEXT;

    -- An old row without a lease is deleted even if it never ran.
    task_name := 'inbox';
    DELETE FROM wh_inbox i USING wh_inbox_state s
    WHERE s.message_id = i.message_id
      AND CASE WHEN s.processed_at IS NOT NULL THEN NOT v_debug_mode
               ELSE s.instance_id IS NULL AND s.lease_expiry IS NULL AND s.received_at
                    < now() - make_interval(days => COALESCE((v_settings ->> 'stuck_inbox_retention_days')::integer, 7)) END;
    GET DIAGNOSTICS rows_affected = ROW_COUNT;
    RETURN NEXT;

    -- An item without an event is deleted even if it is parked or leased.
    task_name := 'projections';
    DELETE FROM wh_perspective_events w
    WHERE CASE WHEN w.processed_at IS NOT NULL THEN NOT v_debug_mode
               ELSE w.created_at < v_orphaned_by
                    AND NOT EXISTS (SELECT FROM wh_event_store e WHERE e.event_id = w.event_id) END;
    GET DIAGNOSTICS rows_affected = ROW_COUNT;
    RETURN NEXT;

    -- Only an operator's disposition protects a projection's dead letter whose stream has no events left.
    task_name := 'dead letters of empty streams';
    UPDATE wh_dead_letters d
    SET recovery_status = 3, recovered_at = now(),
        operator_notes = concat_ws(E'\n', d.operator_notes, 'auto-settled by maintenance: the stream has no events')
    WHERE d.source_table = 'wh_perspective_events' AND d.stream_id IS NOT NULL AND d.dead_lettered_at < v_orphaned_by
      AND d.recovered_at IS NULL AND d.recovery_status NOT IN (3, 4) AND d.operator_disposition NOT IN (2, 3)
      AND NOT EXISTS (SELECT FROM wh_event_store e WHERE e.stream_id = d.stream_id);
    GET DIAGNOSTICS rows_affected = ROW_COUNT;
    RETURN NEXT;

    task_name := 'dead letters';
    DELETE FROM wh_dead_letters d
    WHERE d.recovery_status = 3 AND NOT v_debug_mode AND COALESCE(d.recovered_at, d.dead_lettered_at)
          < now() - make_interval(days => COALESCE((v_settings ->> 'dead_letter_retention_days')::integer, 7));
    GET DIAGNOSTICS rows_affected = ROW_COUNT;
    RETURN NEXT;

    task_name := 'deduplication';
    DELETE FROM wh_message_deduplication k
    WHERE k.first_seen_at < now() - make_interval(days => COALESCE((v_settings ->> 'dedup_retention_days')::integer, 30));
    GET DIAGNOSTICS rows_affected = ROW_COUNT;
    RETURN NEXT;

    task_name := 'streams';
    DELETE FROM wh_active_streams a
    WHERE CASE WHEN a.assigned_instance_id IS NULL
               THEN a.last_activity_at < now() - make_interval(hours => COALESCE((v_settings ->> 'abandoned_stream_hours')::integer, 1))
               ELSE NOT EXISTS (SELECT FROM wh_service_instances i WHERE i.instance_id = a.assigned_instance_id) END;
    GET DIAGNOSTICS rows_affected = ROW_COUNT;
    RETURN NEXT;

    -- The bound is the smallest UUIDv7 of that time.
    task_name := 'handled events';
    UPDATE wh_receptor_handled_coverage c SET covers_from = v_evidence_from WHERE c.covers_from < v_evidence_from;
    DELETE FROM wh_receptor_handled h
    WHERE h.event_id < rpad(lpad(to_hex((extract(epoch FROM v_evidence_from) * 1000)::bigint), 12, '0'), 32, '0')::uuid;
    GET DIAGNOSTICS rows_affected = ROW_COUNT;
    RETURN NEXT;

    task_name := 'collective progress';
    DELETE FROM wh_collective_apply_progress p WHERE p.completed AND p.applied_at < v_evidence_from;
    GET DIAGNOSTICS rows_affected = ROW_COUNT;
    RETURN NEXT;
END
$$;

CREATE FUNCTION perform_maintenance()
RETURNS TABLE (task_name text, rows_affected bigint, duration_ms double precision, status text)
LANGUAGE sql
SET search_path FROM CURRENT
AS $$
    SELECT * FROM wh_perform_maintenance(NULL)
$$;
