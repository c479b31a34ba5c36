-- Maintenance dead-letters exhausted inbox rows and expires old evidence (facts sections 1.16 and 1.18, pitfall 35).

ALTER FUNCTION perform_maintenance RENAME TO _wh_purge_expired_rows;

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
    v_kept_from timestamptz := now() - interval '7 days';
    -- The smallest UUIDv7 of that time.
    v_first_id  uuid := rpad(lpad(to_hex((extract(epoch FROM v_kept_from) * 1000)::bigint), 12, '0'), 32, '0');
BEGIN
    duration_ms := 0;
    status := 'ok';

    -- A service does this step in C#. It takes parked and leased rows too.
    task_name := 'exhausted inbox rows';
    SELECT count(move_to_dead_letters(
        gen_random_uuid(), 'wh_inbox', stuck.message_id, 5,
        format('MaxAttemptsExceeded: attempts=%s > max=10', stuck.attempts), NULL,
        COALESCE((SELECT v.application_version FROM wh_schema_versions v
                  WHERE v.application_version IS NOT NULL ORDER BY v.id DESC LIMIT 1), 'unknown')))
    INTO rows_affected
    FROM find_stuck_inbox_rows(10, 500) stuck;
    RETURN NEXT;

    task_name := 'handled events';
    UPDATE wh_receptor_handled_coverage c SET covers_from = v_kept_from WHERE c.covers_from < v_kept_from;
    DELETE FROM wh_receptor_handled h WHERE h.event_id < v_first_id;
    GET DIAGNOSTICS rows_affected = ROW_COUNT;
    RETURN NEXT;

    task_name := 'collective progress';
    DELETE FROM wh_collective_apply_progress p WHERE p.completed AND p.applied_at < v_kept_from;
    GET DIAGNOSTICS rows_affected = ROW_COUNT;
    RETURN NEXT;

    RETURN QUERY SELECT * FROM _wh_purge_expired_rows();
END
$$;

CREATE FUNCTION perform_maintenance()
RETURNS TABLE (task_name text, rows_affected bigint, duration_ms double precision, status text)
LANGUAGE sql
SET search_path FROM CURRENT
AS $$
    SELECT * FROM wh_perform_maintenance(NULL)
$$;
