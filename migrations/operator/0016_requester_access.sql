-- A runner acts with its own privileges, so it must accept requests only from roles that can see what they change.

-- Fails unless the session's role can read all of a service's dead letters and work rows.
--
-- This runs on behalf of a SECURITY DEFINER function, where current_user and row_security_active() refer to the owner.
CREATE FUNCTION require_full_view(p_service text) RETURNS void LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp AS $$
DECLARE
    v_role    pg_roles;
    v_schema  oid := (SELECT n.oid FROM pg_namespace AS n WHERE n.nspname::text = p_service);
    v_table   record;
BEGIN
    SELECT * INTO STRICT v_role FROM pg_roles AS r
    WHERE r.rolname = coalesce(nullif(current_setting('role'), 'none'), session_user);

    IF NOT EXISTS (SELECT FROM pg_class AS c WHERE c.relnamespace = v_schema AND c.relname = 'wh_outbox') THEN
        RAISE EXCEPTION 'there is no service in schema %', p_service USING ERRCODE = 'insufficient_privilege';
    END IF;

    FOR v_table IN
        -- Early versions of the library keep the dead letters of all services in public.
        SELECT DISTINCT ON (c.relname) c.oid, c.relname, c.relnamespace, c.relowner, c.relrowsecurity, c.relforcerowsecurity
        FROM pg_class AS c
        WHERE c.relnamespace = v_schema
                  AND c.relname IN ('wh_outbox', 'wh_inbox', 'wh_inbox_state', 'wh_perspective_events', 'wh_dead_letters')
           OR c.relnamespace = to_regnamespace('public') AND c.relname = 'wh_dead_letters'
        ORDER BY c.relname, c.relnamespace = v_schema DESC
    LOOP
        -- An upgrade of the library adds wh_inbox_state, so a role that was set up earlier has no grant on it. It has one
        -- row for each row of wh_inbox.
        IF NOT has_schema_privilege(v_role.oid, v_table.relnamespace, 'USAGE')
            OR v_table.relname <> 'wh_inbox_state' AND NOT has_table_privilege(v_role.oid, v_table.oid, 'SELECT')
        THEN
            RAISE EXCEPTION 'role % is not allowed to read %, so it can''t request changes to service %',
                v_role.rolname, v_table.oid::regclass, p_service USING ERRCODE = 'insufficient_privilege';
        END IF;

        IF v_table.relrowsecurity AND NOT v_role.rolsuper AND NOT v_role.rolbypassrls
            AND (v_table.relforcerowsecurity OR NOT pg_has_role(v_role.oid, v_table.relowner, 'USAGE'))
        THEN
            RAISE EXCEPTION 'row-level security applies to role % in %, so it can''t request changes to service %',
                v_role.rolname, v_table.oid::regclass, p_service USING ERRCODE = 'insufficient_privilege';
        END IF;
    END LOOP;
END $$;
REVOKE ALL ON FUNCTION require_full_view(text) FROM PUBLIC;

-- As in migration 0015, but with that check. Replacing the function keeps its grants.
CREATE OR REPLACE FUNCTION submit_request(p_service text, p_command jsonb) RETURNS uuid LANGUAGE plpgsql SECURITY DEFINER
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
    PERFORM require_full_view(p_service);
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

-- Anyone who may execute a trigger function can attach it to a table of their own, and these run as their owner. Firing
-- an existing trigger needs no privilege.
REVOKE ALL ON FUNCTION keep_to_policy(), refuse_resolving_alone(), name_requester() FROM PUBLIC;
