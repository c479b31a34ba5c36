-- The audit log grows with changes, and not with time. A run of a runbook enters the audit chain only if it has changed
-- something, was killed or has failed in a new way. Any other run is *quiet*, and is deleted when the next one ends.

-- This is not part of the audit log.
CREATE TABLE jobs (
    service        text        NOT NULL,
    name           text        NOT NULL,
    database_role  name        NOT NULL,
    expected_every interval,
    finished_at    timestamptz NOT NULL,
    worked_at      timestamptz NOT NULL,
    failure        text        CHECK (length(failure) <= 1000),
    quiet_run_id   uuid,
    PRIMARY KEY (service, name)
);
COMMENT ON TABLE jobs IS 'One row for each runbook, about its latest run.';
COMMENT ON COLUMN jobs.expected_every IS 'How often it should run. Null if it is not watched.';
COMMENT ON COLUMN jobs.worked_at IS 'The end of the latest run that could do its work, or else of the first run.';
COMMENT ON COLUMN jobs.failure IS 'How the latest run failed, or null.';

-- The foreign key of `audit` protects the runs that have a record.
DROP TRIGGER operations_stay ON operations;
CREATE TRIGGER operations_stay BEFORE DELETE ON operations
    FOR EACH ROW WHEN (OLD.action <> 'runbook') EXECUTE FUNCTION refuse_change();
CREATE TRIGGER operations_are_not_truncated BEFORE TRUNCATE ON operations
    FOR EACH STATEMENT EXECUTE FUNCTION refuse_change();

CREATE FUNCTION is_unrecorded_run(p_operation_id uuid) RETURNS boolean LANGUAGE sql STABLE
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
    SELECT EXISTS (SELECT FROM operations AS o WHERE o.operation_id = p_operation_id AND o.action = 'runbook')
       AND NOT EXISTS (SELECT FROM audit AS a WHERE a.operation_id = p_operation_id)
       AND NOT EXISTS (SELECT FROM operations AS step WHERE step.parent_id = p_operation_id)
$$;

DROP TRIGGER items_stay ON items;
CREATE TRIGGER items_stay BEFORE DELETE ON items
    FOR EACH ROW WHEN (NOT is_unrecorded_run(OLD.operation_id)) EXECUTE FUNCTION refuse_change();
CREATE TRIGGER items_are_not_truncated BEFORE TRUNCATE ON items
    FOR EACH STATEMENT EXECUTE FUNCTION refuse_change();

-- Deleting an operation looks for the rows that refer to it.
CREATE INDEX operations_parent_idx ON operations (parent_id) WHERE parent_id IS NOT NULL;
CREATE INDEX pruned_by_idx ON pruned (pruned_by);
CREATE INDEX findings_operation_idx ON findings (operation_id) WHERE operation_id IS NOT NULL;
CREATE INDEX finding_changes_operation_idx ON finding_changes (operation_id) WHERE operation_id IS NOT NULL;

-- Earlier versions kept every run. These let everyday commands pass over them.
CREATE INDEX operations_eventful_idx ON operations (started_at DESC, operation_id DESC)
    WHERE failed > 0 OR state NOT IN ('settled', 'refused')
       OR action <> 'runbook' AND (done > 0 OR parent_id IS NULL OR action = 'look');
CREATE INDEX operations_changes_idx ON operations (service) WHERE done > 0 AND action <> 'runbook';
CREATE INDEX operations_ticket_idx ON operations (service, lower(ticket)) WHERE ticket IS NOT NULL;
CREATE INDEX operations_totals_idx ON operations (service, action, state, done, skipped, failed);

-- Ends a run of a job, and returns whether the audit chain got a record of it. p_run is its settled operation, or null
-- if the runbook only reads. This runs with its owner's rights, so that no role needs a new grant.
CREATE FUNCTION finish_job_run(
    p_service text, p_name text, p_run uuid, p_expected_every interval, p_failure text, p_has_worked boolean,
    p_was_stopped boolean
) RETURNS boolean LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
DECLARE
    v_previous    jobs;
    v_is_recorded boolean;
BEGIN
    IF p_run IS NULL THEN
        PERFORM require_full_view(p_service);
    ELSIF NOT EXISTS (
        SELECT FROM operations AS o
        WHERE o.operation_id = p_run AND o.action = 'runbook' AND o.database_role = session_user
          AND o.service = p_service AND o.selection ->> 'runbook' = p_name AND o.settled_at IS NOT NULL
    ) THEN
        RAISE EXCEPTION 'operation % is not a finished run of role %', p_run, session_user
            USING ERRCODE = 'insufficient_privilege';
    END IF;

    SELECT * INTO v_previous FROM jobs AS j WHERE j.service = p_service AND j.name = p_name FOR UPDATE;
    v_is_recorded := p_run IS NOT NULL AND (
        p_was_stopped OR NOT is_unrecorded_run(p_run)
        OR p_failure IS NOT NULL AND p_failure IS DISTINCT FROM v_previous.failure);

    IF p_run <> v_previous.quiet_run_id AND is_unrecorded_run(v_previous.quiet_run_id) THEN
        DELETE FROM items AS i WHERE i.operation_id = v_previous.quiet_run_id;
        DELETE FROM operations AS o WHERE o.operation_id = v_previous.quiet_run_id;
    END IF;

    INSERT INTO jobs AS j (service, name, database_role, expected_every, finished_at, worked_at, failure, quiet_run_id)
    VALUES (p_service, p_name, session_user, p_expected_every, now(), now(), p_failure,
            CASE WHEN p_run IS NULL THEN v_previous.quiet_run_id WHEN NOT v_is_recorded THEN p_run END)
    ON CONFLICT (service, name) DO UPDATE SET
        -- Only retire_job ends the watch, because that leaves a record.
        database_role = excluded.database_role, expected_every = coalesce(excluded.expected_every, j.expected_every),
        finished_at = excluded.finished_at, failure = excluded.failure, quiet_run_id = excluded.quiet_run_id,
        worked_at = CASE WHEN p_has_worked OR j.expected_every IS NULL THEN excluded.worked_at ELSE j.worked_at END;

    -- The chain's lock must be the last that a transaction takes.
    IF v_is_recorded THEN
        PERFORM append_audit(p_run);
    END IF;
    RETURN v_is_recorded;
END $$;

-- Stops watching the job that an open operation names, until it runs again.
CREATE FUNCTION retire_job(p_operation_id uuid) RETURNS boolean LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
BEGIN
    UPDATE jobs AS j SET expected_every = NULL
    FROM operations AS o
    WHERE o.operation_id = p_operation_id AND o.action = 'retire' AND o.settled_at IS NULL
      AND o.database_role = session_user AND j.service = o.service AND j.name = o.selection ->> 'runbook';
    RETURN FOUND;
END $$;

-- Roles that were set up for an earlier version keep working, and so do their backups. The functions check their caller.
GRANT SELECT ON jobs TO PUBLIC;
GRANT EXECUTE ON FUNCTION finish_job_run, retire_job TO PUBLIC;
