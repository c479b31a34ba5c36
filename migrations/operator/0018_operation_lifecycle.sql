-- The operation is the one thing that has a lifecycle. It says what it is waiting for, a repair stays with the operation
-- that made it, and a requester cancels an operation without the help of a runner.
--
-- Earlier versions keep working on this schema, which is why abandon_request and requests.is_abandoned remain.

ALTER TABLE operations ADD COLUMN waits_for text, ADD COLUMN waiting_seen_at timestamptz;
COMMENT ON COLUMN operations.waits_for IS 'Why it is paused between two chunks: backlog or canary. This is not audited.';
COMMENT ON COLUMN operations.waiting_seen_at IS 'Renewed while it waits, so an old value means that its process has stopped.';

ALTER TABLE runners ADD COLUMN problem text;
COMMENT ON COLUMN runners.problem IS 'Why it accepts no requests.';

CREATE INDEX repairs_operation_idx ON repairs (operation_id);
COMMENT ON COLUMN repairs.operation_id IS 'The operation that began its last try.';

-- As in migration 0002, but without the columns that change between two records.
CREATE OR REPLACE FUNCTION extend_chain(p_operation operations, p_extra jsonb) RETURNS bigint LANGUAGE plpgsql
SET search_path = pg_catalog, whizbang_operator, pg_temp
SET timezone = 'UTC' AS $$
DECLARE
    v_recorded_at timestamptz;
    v_body        text;
    v_head        audit_head;
    v_hash        bytea;
BEGIN
    SELECT * INTO STRICT v_head FROM audit_head FOR UPDATE;
    v_recorded_at := clock_timestamp();
    v_body := (to_jsonb(p_operation) - 'waits_for' - 'waiting_seen_at') || jsonb_build_object('recorded_at', v_recorded_at) || p_extra;
    v_hash := sha256(v_head.hash || convert_to((v_head.sequence + 1)::text || E'\n' || v_body, 'UTF8'));
    INSERT INTO audit (sequence, recorded_at, operation_id, body, previous_hash, hash)
    VALUES (v_head.sequence + 1, v_recorded_at, p_operation.operation_id, v_body, v_head.hash, v_hash);
    UPDATE audit_head SET sequence = v_head.sequence + 1, hash = v_hash;
    RETURN v_head.sequence + 1;
END $$;

-- Whether an operation has made its repair, or may have.
CREATE FUNCTION has_repair_in_effect(p_operation_id uuid) RETURNS boolean LANGUAGE sql STABLE
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
    SELECT EXISTS (
        SELECT FROM repairs AS r
        WHERE r.operation_id = p_operation_id AND r.state <> 'refused' AND (r.state <> 'started' OR r.outside))
$$;
REVOKE ALL ON FUNCTION has_repair_in_effect(uuid) FROM PUBLIC;

-- Approvals

-- Whether a plan needs approval. A repair also does if holding its messages would.
CREATE FUNCTION plan_needs_approval(p_plan operations) RETURNS boolean LANGUAGE sql STABLE
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
    SELECT needs_approval(p_plan.action, p_plan.environment, p_plan.matched)
        OR CASE WHEN p_plan.action IN ('compensate', 'reconcile') AND jsonb_typeof(p_plan.parameters -> 'holds') = 'array' THEN EXISTS (
            SELECT FROM unnest('{promote,park,hold}'::text[]) AS hold (action)
            WHERE needs_approval(hold.action, p_plan.environment, jsonb_array_length(p_plan.parameters -> 'holds'))
        ) ELSE false END
$$;

-- Whether an operation is a step of a repair that needs no approval of its own. The repair's approval covers holding the
-- messages that its plan lists. A plan of an earlier version has no list, and --break-glass covers any message. Releasing
-- them only restores what was there before, so it is always allowed.
CREATE FUNCTION is_covered_by_repair(p_step operations) RETURNS boolean LANGUAGE sql STABLE
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
    SELECT p_step.plan_digest IS NULL AND EXISTS (
        SELECT FROM operations AS repair
        WHERE repair.operation_id = p_step.parent_id AND repair.service = p_step.service
          AND repair.action IN ('compensate', 'reconcile')
          AND CASE
              WHEN p_step.action = 'undo' THEN EXISTS (
                  SELECT FROM operations AS hold
                  WHERE hold.started_at >= repair.started_at AND hold.parent_id = repair.operation_id
                    AND hold.operation_id::text = p_step.parameters ->> 'operation')
              WHEN p_step.action IN ('promote', 'park', 'hold') THEN
                  repair.settled_at IS NULL AND is_approved(repair) AND (
                      repair.glass_broken_at IS NOT NULL OR NOT repair.parameters ? 'holds' OR NOT EXISTS (
                          SELECT FROM items AS i
                          WHERE i.operation_id = p_step.operation_id
                            AND (repair.parameters -> 'holds' ? i.message_id::text) IS NOT TRUE))
          END)
$$;
REVOKE ALL ON FUNCTION plan_needs_approval(operations), is_covered_by_repair(operations) FROM PUBLIC;

CREATE OR REPLACE FUNCTION may_go_on(p_operation operations) RETURNS boolean LANGUAGE sql STABLE
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
    SELECT coalesce(is_approved(p_operation), CASE
        WHEN p_operation.plan_digest IS NOT NULL THEN true
        WHEN NOT needs_approval(p_operation.action, p_operation.environment, p_operation.matched) THEN true
        -- Earlier versions made repairs without a plan. Their results must be recorded even under a newer policy.
        WHEN p_operation.action IN ('compensate', 'reconcile') THEN has_repair_in_effect(p_operation.operation_id)
        ELSE is_covered_by_repair(p_operation)
    END)
$$;

-- As in migration 0008, but with the new columns and plan_needs_approval.
CREATE OR REPLACE FUNCTION keep_to_policy() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
DECLARE
    v_same    operations;
    v_members bigint;
    v_ids     text;
BEGIN
    IF TG_OP = 'INSERT' THEN
        IF NEW.database_role <> session_user OR NEW.state <> 'running' OR NEW.matched <> 0
            OR num_nonnulls(NEW.plan_digest, NEW.settled_at, NEW.glass_broken_at) > 0
        THEN
            RAISE EXCEPTION 'an operation must begin as running and empty, under role %', session_user
                USING ERRCODE = 'insufficient_privilege';
        END IF;
        RETURN NEW;
    END IF;

    -- Only the progress may change, and the size and parameters until the operation is planned.
    v_same := OLD;
    v_same.state := NEW.state;
    v_same.settled_at := NEW.settled_at;
    v_same.done := NEW.done;
    v_same.skipped := NEW.skipped;
    v_same.failed := NEW.failed;
    v_same.pending := NEW.pending;
    v_same.error := NEW.error;
    v_same.chunks := NEW.chunks;
    v_same.judged := NEW.judged;
    v_same.ready := NEW.ready;
    v_same.waits_for := NEW.waits_for;
    v_same.waiting_seen_at := NEW.waiting_seen_at;
    IF OLD.glass_broken_at IS NULL AND NEW.glass_broken_at IS NOT NULL THEN
        NEW.glass_broken_at := clock_timestamp();
        v_same.glass_broken_at := NEW.glass_broken_at;
    END IF;
    IF OLD.plan_digest IS NULL THEN
        v_same.plan_digest := NEW.plan_digest;
        v_same.parameters := NEW.parameters;
        v_same.matched := NEW.matched;
    END IF;
    IF NEW IS DISTINCT FROM v_same THEN
        RAISE EXCEPTION 'the definition of operation % cannot be changed', OLD.operation_id USING ERRCODE = 'insufficient_privilege';
    END IF;

    -- The operation is being planned, so count its items.
    IF OLD.plan_digest IS NULL AND (NEW.plan_digest IS NOT NULL OR NEW.state = 'planned') THEN
        SELECT count(*), coalesce(string_agg(m.id::text, ',' ORDER BY m.ordinal), '') INTO v_members, v_ids
        FROM members AS m WHERE m.operation_id = NEW.operation_id;
        IF v_members = 0 THEN
            -- An operation that is not about messages has items instead of members.
            SELECT count(*), coalesce(string_agg(i.named, ',' ORDER BY i.ordinal), '') INTO v_members, v_ids
            FROM items AS i WHERE i.operation_id = NEW.operation_id AND i.result = 'pending';
        END IF;
        NEW.matched := v_members;
        NEW.pending := v_members;
        NEW.plan_digest := encode(sha256(convert_to(
            NEW.action || E'\n' || NEW.parameters || E'\n' || v_ids, 'UTF8')), 'hex');
        IF NEW.done + NEW.skipped + NEW.failed > 0 OR NEW.settled_at IS NOT NULL THEN
            RAISE EXCEPTION 'operation % must be planned before any of it is done', NEW.operation_id
                USING ERRCODE = 'insufficient_privilege';
        END IF;
        IF NEW.glass_broken_at IS NULL
            AND (plan_needs_approval(NEW) OR NEW.action = 'resolve' AND (
                SELECT count(*)
                FROM members AS m
                JOIN findings AS f ON f.finding_id = m.id OR f.key = m.id::text OR f.saga_id = m.id::text
                WHERE m.operation_id = NEW.operation_id AND f.service = NEW.service AND f.state = 'open'
                  AND money_at_risk(f.details)
            ) > 0)
        THEN
            NEW.state := 'awaiting-approval';
            INSERT INTO approvals (operation_id) VALUES (NEW.operation_id);
        ELSE
            NEW.state := 'planned';
        END IF;
        RETURN NEW;
    END IF;

    IF (NEW.done > OLD.done OR OLD.state = 'awaiting-approval' AND NEW.state NOT IN ('awaiting-approval', 'cancelled'))
        AND NOT may_go_on(NEW)
    THEN
        RAISE EXCEPTION 'operation % needs approval', NEW.operation_id USING ERRCODE = 'WB001';
    END IF;
    RETURN NEW;
END $$;

-- As in migration 0017, but it covers holds, and a repair that was interrupted before its effect.
CREATE OR REPLACE FUNCTION request_missing_approvals() RETURNS void LANGUAGE plpgsql
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
BEGIN
    -- Wait for plans that are being stored and repairs that are taking effect, because they were checked against the
    -- earlier policy.
    LOCK TABLE operations IN EXCLUSIVE MODE;

    INSERT INTO approvals (operation_id)
    SELECT o.operation_id
    FROM operations AS o
    WHERE o.plan_digest IS NOT NULL AND o.settled_at IS NULL AND o.glass_broken_at IS NULL AND plan_needs_approval(o)
      -- A repair that may have acted outside of the database must be able to record that.
      AND NOT has_repair_in_effect(o.operation_id)
    ON CONFLICT (operation_id) DO NOTHING;
END $$;

-- Repairs

-- Earlier versions moved a repair to whichever operation checked it last. If the operation that began its last try is
-- still open, it gets the repair back, so that it can end with the true result.
ALTER TABLE repairs DISABLE TRIGGER repairs_are_done_once;
UPDATE repairs AS r SET operation_id = maker.operation_id
FROM (
    SELECT DISTINCT ON (r.repair_key) r.repair_key, o.operation_id, o.settled_at
    FROM repairs AS r
    JOIN operations AS o ON o.parameters ->> 'repair_key' = r.repair_key::text AND o.skipped = 0
    LEFT JOIN approvals AS a ON a.operation_id = o.operation_id
    CROSS JOIN LATERAL (SELECT CASE WHEN o.plan_digest IS NULL THEN o.started_at ELSE a.used_at END) AS try (began_at)
    WHERE try.began_at <= r.started_at
    ORDER BY r.repair_key, try.began_at DESC
) AS maker
WHERE maker.repair_key = r.repair_key AND maker.settled_at IS NULL AND maker.operation_id <> r.operation_id;
ALTER TABLE repairs ENABLE TRIGGER repairs_are_done_once;

-- Keeps an earlier version that is still in use from moving a repair again, and from repeating its effect when it resumes
-- an operation that was begun with --again.
CREATE FUNCTION keep_repair_with_its_operation() RETURNS trigger LANGUAGE plpgsql
SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF NEW.tries = OLD.tries THEN
        NEW.operation_id := OLD.operation_id;
    ELSIF NEW.operation_id = OLD.operation_id AND OLD.state <> 'refused' AND (OLD.state <> 'started' OR OLD.outside) THEN
        RAISE EXCEPTION 'operation % may already have made its repair', OLD.operation_id USING ERRCODE = 'WB002';
    END IF;
    RETURN NEW;
END $$;
CREATE TRIGGER repairs_stay_with_their_operation BEFORE UPDATE ON repairs
    FOR EACH ROW EXECUTE FUNCTION keep_repair_with_its_operation();

-- Requests

-- Fails in a transaction whose snapshot could be older than the locks that it takes.
CREATE FUNCTION require_read_committed() RETURNS void LANGUAGE plpgsql STABLE
SET search_path = pg_catalog, pg_temp AS $$
BEGIN
    IF current_setting('transaction_isolation') <> 'read committed' THEN
        RAISE EXCEPTION 'this function needs the isolation level READ COMMITTED' USING ERRCODE = 'invalid_transaction_state';
    END IF;
END $$;
REVOKE ALL ON FUNCTION require_read_committed() FROM PUBLIC;

-- Cancels an operation for a role that can't write. It may cancel its own operations, and stop anybody's that is being
-- applied. p_by is as for append_audit_of_chunk. WB002: the operation can't be cancelled any more.
CREATE FUNCTION cancel_operation(p_operation_id uuid, p_by jsonb) RETURNS bigint LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
DECLARE
    v_operation operations;
BEGIN
    PERFORM require_read_committed();
    SELECT * INTO STRICT v_operation FROM operations AS o WHERE o.operation_id = p_operation_id;
    PERFORM require_full_view(v_operation.service);
    IF v_operation.database_role <> session_user AND v_operation.state <> 'running'
        AND (v_operation.waits_for IS NULL OR v_operation.waiting_seen_at < clock_timestamp() - interval '30 seconds')
    THEN
        RAISE EXCEPTION 'the plan belongs to role %, and is not being applied', v_operation.database_role
            USING ERRCODE = 'insufficient_privilege';
    END IF;
    IF jsonb_typeof(p_by) IS DISTINCT FROM 'object' OR octet_length(p_by::text) > 64 * 1024 THEN
        RAISE EXCEPTION 'the actor and reason must be an object of at most 64 KiB' USING ERRCODE = 'program_limit_exceeded';
    END IF;

    -- A running chunk holds this lock in shared mode.
    PERFORM pg_advisory_xact_lock(hashtext('whizbang_operator.operation'), hashtext(p_operation_id::text));
    SELECT * INTO STRICT v_operation FROM operations AS o WHERE o.operation_id = p_operation_id FOR NO KEY UPDATE;
    IF v_operation.settled_at IS NOT NULL OR v_operation.action = 'runbook' THEN
        RAISE EXCEPTION 'operation % has ended, or is a runbook', p_operation_id USING ERRCODE = 'WB002';
    END IF;
    IF has_repair_in_effect(p_operation_id) THEN
        RAISE EXCEPTION 'the repair may already have taken effect' USING ERRCODE = 'WB002';
    END IF;
    IF EXISTS (SELECT FROM members AS m WHERE m.operation_id = p_operation_id AND m.reserved IS NOT NULL) THEN
        RAISE EXCEPTION 'it has reserved dead letters, which only a role with direct access can release'
            USING ERRCODE = 'insufficient_privilege';
    END IF;

    PERFORM leave_undone(p_operation_id, 'cancelled', 'the operation was cancelled before it came to this');
    SELECT * INTO STRICT v_operation FROM operations AS o WHERE o.operation_id = p_operation_id;
    RETURN extend_chain(v_operation, jsonb_build_object(
        'items_digest', items_digest(p_operation_id, NULL), 'chunk', NULL,
        'by', jsonb_build_object(
            'actor', p_by ->> 'actor', 'os_user', p_by ->> 'os_user', 'host', p_by ->> 'host', 'reason', p_by ->> 'reason',
            'ticket', p_by ->> 'ticket', 'database_role', session_user)));
END $$;
REVOKE ALL ON FUNCTION cancel_operation(uuid, jsonb) FROM PUBLIC;

-- Whoever may withdraw a request may cancel its operation, so that existing requesters need no new grant.
DO $$
DECLARE
    v_requester text;
BEGIN
    FOR v_requester IN
        SELECT CASE WHEN entry.grantee = 0 THEN 'PUBLIC' ELSE quote_ident(pg_get_userbyid(entry.grantee)) END
        FROM pg_proc AS p CROSS JOIN LATERAL aclexplode(p.proacl) AS entry
        WHERE p.oid = 'cancel_request(uuid)'::regprocedure AND entry.privilege_type = 'EXECUTE' AND entry.grantee <> p.proowner
    LOOP
        EXECUTE 'GRANT EXECUTE ON FUNCTION cancel_operation(uuid, jsonb) TO ' || v_requester;
    END LOOP;
END $$;

-- As in migration 0015, but a request that a stopping runner has handed back is waiting although it has begun.
CREATE OR REPLACE FUNCTION cancel_request(p_request_id uuid) RETURNS boolean LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
BEGIN
    -- This waits for a transaction that is starting the request's operation.
    PERFORM FROM requests AS r WHERE r.request_id = p_request_id AND r.database_role = session_user FOR UPDATE;
    UPDATE requests AS r SET state = 'cancelled', command = NULL
    WHERE r.request_id = p_request_id AND r.database_role = session_user AND r.state IN ('waiting', 'running')
      AND (r.attempts = 0 OR NOT EXISTS (SELECT FROM operations AS o WHERE o.operation_id = r.operation_id));
    RETURN FOUND;
END $$;

-- As in migration 0016, but with a lower limit on the size, and a limit on the number that can't be raced.
CREATE OR REPLACE FUNCTION submit_request(p_service text, p_command jsonb) RETURNS uuid LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
DECLARE
    v_now   timestamptz := clock_timestamp();
    v_until timestamptz := (SELECT max(r.expected_until) FROM runners AS r WHERE r.service = p_service AND r.problem IS NULL);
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
    IF octet_length(p_command::text) > 32 * 1024 * 1024 THEN
        RAISE EXCEPTION 'the request is larger than 32 MiB' USING ERRCODE = 'program_limit_exceeded';
    END IF;

    -- One role submits one request at a time, so that the count below is exact.
    PERFORM require_read_committed();
    PERFORM pg_advisory_xact_lock(hashtext('whizbang_operator.requests'), hashtext(session_user));
    IF (SELECT count(*) FROM requests AS r
        WHERE r.database_role = session_user AND r.service = p_service AND r.state IN ('waiting', 'running')) >= 20
    THEN
        RAISE EXCEPTION 'role % already has 20 open requests', session_user USING ERRCODE = 'program_limit_exceeded';
    END IF;

    INSERT INTO requests (request_id, operation_id, service, database_role, command, submitted_at, expires_at)
    VALUES (v_id, coalesce(v_named, v_id), p_service, session_user, p_command, v_now, v_until + interval '20 seconds');
    RETURN v_id;
END $$;

-- A requested operation is in production if any runner of its service is. One that has no environment gets that of
-- another runner. Otherwise a single misconfigured runner would skip the approvals.
CREATE FUNCTION adopt_environment_of_runners() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
DECLARE
    v_strictest text := (
        SELECT r.environment FROM runners AS r
        WHERE r.service = NEW.service AND r.environment IS NOT NULL
        ORDER BY r.environment = 'production' DESC, r.seen_at DESC
        LIMIT 1);
BEGIN
    IF NEW.environment IS NULL OR v_strictest = 'production' THEN
        NEW.environment := v_strictest;
    END IF;
    RETURN NEW;
END $$;
REVOKE ALL ON FUNCTION adopt_environment_of_runners() FROM PUBLIC;
-- Triggers fire in the order of their names, so operations_name_requester has marked a requested operation by now.
CREATE TRIGGER operations_share_environment BEFORE INSERT ON operations
    FOR EACH ROW WHEN (NEW.selection ? 'runner') EXECUTE FUNCTION adopt_environment_of_runners();
