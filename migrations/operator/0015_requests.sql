-- Requests: a role without any write privilege submits a command line, and a runner executes it.
--
-- A requester can pass anything to these functions. They vouch only for the request's id, role and times. The runner
-- checks the rest.

CREATE TABLE runners (
    runner_id      uuid PRIMARY KEY,
    service        text NOT NULL,
    database_role  name NOT NULL DEFAULT session_user,
    host           text NOT NULL,
    environment    text,
    seen_at        timestamptz NOT NULL,
    expected_until timestamptz NOT NULL
);
COMMENT ON COLUMN runners.expected_until IS 'It counts as alive until then. A runner that cron starts is alive between its runs.';

CREATE TABLE requests (
    request_id    uuid PRIMARY KEY,
    operation_id  uuid NOT NULL,
    service       text NOT NULL,
    database_role name NOT NULL,
    command       jsonb,
    state         text NOT NULL DEFAULT 'waiting' CHECK (state IN ('waiting', 'running', 'finished', 'cancelled', 'expired')),
    submitted_at  timestamptz NOT NULL,
    expires_at    timestamptz NOT NULL,
    runner_id     uuid,
    runner_role   name,
    attempts      integer NOT NULL DEFAULT 0,
    is_abandoned  boolean NOT NULL DEFAULT false,
    outcome       jsonb
);
COMMENT ON COLUMN requests.request_id IS 'Also the id of the operation that it starts, so it can start only one.';
COMMENT ON COLUMN requests.operation_id IS 'The operation that it starts, or the one that it applies, resumes or cancels.';
COMMENT ON COLUMN requests.is_abandoned IS 'If its runner stops, no runner takes it over.';
COMMENT ON COLUMN requests.command IS 'What was requested. It is deleted when the request ends.';
COMMENT ON COLUMN requests.expires_at IS 'No runner starts it after this time.';
COMMENT ON COLUMN requests.outcome IS 'The output and exit code, for the requester.';
CREATE INDEX requests_open_idx ON requests (service, request_id) WHERE state IN ('waiting', 'running');

-- Whoever may read the operations may see whether a runner is alive, so that existing roles keep working.
DO $$
DECLARE
    v_reader text;
BEGIN
    FOR v_reader IN
        SELECT CASE WHEN entry.grantee = 0 THEN 'PUBLIC' ELSE quote_ident(pg_get_userbyid(entry.grantee)) END
        FROM pg_class AS c CROSS JOIN LATERAL aclexplode(c.relacl) AS entry
        WHERE c.oid = 'items'::regclass AND entry.privilege_type = 'SELECT' AND entry.grantee <> c.relowner
    LOOP
        EXECUTE 'GRANT SELECT ON runners, requests, notifications TO ' || v_reader;
    END LOOP;
END $$;

-- Stores a request and returns its id. Without a live runner it stores nothing and returns null.
CREATE FUNCTION submit_request(p_service text, p_command jsonb) RETURNS uuid LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
DECLARE
    v_now   timestamptz := clock_timestamp();
    v_until timestamptz := (SELECT max(r.expected_until) FROM runners AS r WHERE r.service = p_service);
    -- A UUIDv7. If the caller chose it, it could be the id of somebody else's plan.
    v_id    uuid := lpad(to_hex((extract(epoch FROM v_now) * 1000)::bigint), 12, '0') || '7'
                    || substr(replace(gen_random_uuid()::text, '-', ''), 14);
    -- The runner checks that this is the id in the command line.
    v_named uuid := CASE WHEN p_command #>> '{words,0}' = 'operation' AND p_command #>> '{words,1}' IN ('apply', 'resume', 'cancel')
                         THEN substring(p_command #>> '{words,-1}' FROM '^[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}$') END;
BEGIN
    IF v_until IS NULL OR v_until < v_now THEN
        RETURN NULL;
    END IF;
    IF octet_length(p_command::text) > 128 * 1024 * 1024 THEN
        RAISE EXCEPTION 'the request is larger than 128 MiB' USING ERRCODE = 'program_limit_exceeded';
    END IF;
    IF (SELECT count(*) FROM requests AS r
        WHERE r.database_role = session_user AND r.service = p_service AND r.state IN ('waiting', 'running')) >= 20
    THEN
        RAISE EXCEPTION 'role % already has 20 open requests', session_user USING ERRCODE = 'program_limit_exceeded';
    END IF;
    INSERT INTO requests (request_id, operation_id, service, database_role, command, submitted_at, expires_at)
    VALUES (v_id, coalesce(v_named, v_id), p_service, session_user, p_command, v_now, v_until + interval '20 seconds');
    RETURN v_id;
END $$;
REVOKE ALL ON FUNCTION submit_request(text, jsonb) FROM PUBLIC;

-- Cancels one of the caller's own requests, unless it may have changed something. Returns whether it did.
CREATE FUNCTION cancel_request(p_request_id uuid) RETURNS boolean LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
BEGIN
    -- This waits for a transaction that is starting the request's operation.
    PERFORM FROM requests AS r WHERE r.request_id = p_request_id AND r.database_role = session_user FOR UPDATE;
    UPDATE requests AS r SET state = 'cancelled', command = NULL
    WHERE r.request_id = p_request_id AND r.database_role = session_user
      AND (r.state = 'waiting' OR r.state = 'running' AND NOT EXISTS (SELECT FROM operations AS o WHERE o.operation_id = r.operation_id));
    RETURN FOUND;
END $$;
REVOKE ALL ON FUNCTION cancel_request(uuid) FROM PUBLIC;

-- Keeps runners from starting or taking over the caller's requests to run an operation. A runner that is already working
-- on one continues. Returns whether there was such a request.
CREATE FUNCTION abandon_request(p_operation_id uuid) RETURNS boolean LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
BEGIN
    UPDATE requests AS q
    SET is_abandoned = true, command = NULL, state = CASE q.state WHEN 'waiting' THEN 'cancelled' ELSE q.state END
    WHERE q.operation_id = p_operation_id AND q.database_role = session_user AND q.state IN ('waiting', 'running')
      AND (q.request_id = q.operation_id OR q.command #>> '{words,1}' IS DISTINCT FROM 'cancel');
    RETURN FOUND;
END $$;
REVOKE ALL ON FUNCTION abandon_request(uuid) FROM PUBLIC;

-- Records a requested operation under the requester's role, and names the runner's role in its selection. That also
-- keeps requesters from approving their own operations, because decide_operation compares that role.
CREATE FUNCTION name_requester() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
DECLARE
    v_request requests;
BEGIN
    SELECT * INTO v_request FROM requests AS r WHERE r.request_id = NEW.operation_id FOR SHARE;
    IF NOT FOUND THEN
        -- A repair holds a saga's messages in an operation of its own.
        SELECT r.* INTO v_request
        FROM requests AS r
        JOIN operations AS parent USING (operation_id, database_role)
        WHERE parent.operation_id = NEW.parent_id AND r.runner_role = session_user AND r.state <> 'finished';
    ELSIF v_request.state <> 'running' OR v_request.runner_role <> session_user THEN
        RAISE EXCEPTION 'request % is %, and not being run by role %', NEW.operation_id, v_request.state, session_user
            USING ERRCODE = 'insufficient_privilege';
    END IF;
    IF v_request.request_id IS NOT NULL THEN
        NEW.database_role := v_request.database_role;
        NEW.selection := NEW.selection || jsonb_build_object('runner', session_user);
    ELSIF jsonb_typeof(NEW.selection) = 'object' THEN
        NEW.selection := NEW.selection - 'runner';
    END IF;
    RETURN NEW;
END $$;
-- Triggers fire in the order of their names, so operations_keep_to_policy has checked the session's own role by now.
CREATE TRIGGER operations_name_requester BEFORE INSERT ON operations FOR EACH ROW EXECUTE FUNCTION name_requester();

-- The runner's role writes the audit records of the operations that were requested from it.
CREATE OR REPLACE FUNCTION append_audit(p_operation_id uuid) RETURNS bigint LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
DECLARE
    -- Computed before the chain is locked, because there may be many items.
    v_digest    text := items_digest(p_operation_id, NULL);
    v_operation operations;
BEGIN
    SELECT * INTO STRICT v_operation FROM operations AS o WHERE o.operation_id = p_operation_id;
    IF coalesce(v_operation.selection ->> 'runner', v_operation.database_role) <> session_user THEN
        RAISE EXCEPTION 'operation % does not belong to role %', p_operation_id, session_user
            USING ERRCODE = 'insufficient_privilege';
    END IF;
    RETURN extend_chain(v_operation, jsonb_build_object('items_digest', v_digest));
END $$;
