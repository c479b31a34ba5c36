-- A rule covers an effect under any name, a service remembers that it is production, and default privileges make nobody
-- an approver or a requester.

-- Production

-- Two first operations may each add a row. A unique key would make one of them wait while it holds the service's rows.
CREATE TABLE production_services (
    service   text NOT NULL,
    marked_at timestamptz NOT NULL DEFAULT now()
);
COMMENT ON TABLE production_services IS 'The services for which a production profile has recorded an operation.';
GRANT SELECT ON production_services TO PUBLIC;
CREATE TRIGGER marks_are_their_owners AFTER UPDATE OR DELETE OR TRUNCATE ON production_services
    FOR EACH STATEMENT EXECUTE FUNCTION refuse_all_but_owner();

COMMENT ON COLUMN operations.environment IS
    'What the profile calls it. If it is in two environments, one is production, and the selection has the second.';

-- Marks the service of an operation in production, and puts every operation of a marked service there.
CREATE FUNCTION remember_production() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
DECLARE
    v_is_marked boolean := EXISTS (SELECT FROM production_services AS p WHERE p.service = NEW.service);
BEGIN
    IF 'production' IN (NEW.environment, NEW.selection ->> 'environment') THEN
        INSERT INTO production_services (service) SELECT NEW.service WHERE NOT v_is_marked;
    ELSIF v_is_marked AND NEW.environment IS NULL THEN
        NEW.environment := 'production';
    ELSIF v_is_marked THEN
        NEW.selection := NEW.selection || '{"environment": "production"}';
    END IF;
    RETURN NEW;
END $$;
REVOKE ALL ON FUNCTION remember_production() FROM PUBLIC;
-- Triggers fire in the order of their names, so operations_share_environment has added that of the runners by now.
CREATE TRIGGER operations_stay_in_production BEFORE INSERT ON operations
    FOR EACH ROW WHEN (NEW.service <> '') EXECUTE FUNCTION remember_production();

-- As in migration 0012, but with the mark, and with both environments.
CREATE OR REPLACE FUNCTION record_look(p_look jsonb, p_messages bigint) RETURNS boolean LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, whizbang_operator, pg_temp
-- Nobody has to wait for long to see a message.
SET lock_timeout = '1s' AS $$
DECLARE
    v_look operations := jsonb_populate_record(NULL::operations, p_look);
BEGIN
    IF NOT EXISTS (
        SELECT FROM policy AS p
        WHERE p.action = 'look' AND (p_messages IS NULL OR p.over_items < p_messages) AND (
            p.environment IN ('any', v_look.environment, v_look.selection ->> 'environment')
            OR p.environment = 'production' AND v_look.service IN (SELECT service FROM production_services))
    ) THEN
        RETURN false;
    END IF;
    INSERT INTO operations (operation_id, parent_id, action, service, actor, os_user, host, reason, ticket, selection, argv,
                            tool_version, era, environment)
    VALUES (v_look.operation_id, v_look.parent_id, 'look', v_look.service, v_look.actor, v_look.os_user, v_look.host,
            v_look.reason, v_look.ticket, v_look.selection, v_look.argv, v_look.tool_version, v_look.era, v_look.environment);
    UPDATE operations AS o SET state = 'settled', settled_at = clock_timestamp()
    WHERE o.operation_id = v_look.operation_id
    RETURNING * INTO v_look;
    PERFORM extend_chain(v_look, jsonb_build_object('items_digest', items_digest(v_look.operation_id, NULL)));
    RETURN true;
END $$;

-- Approvals

-- As in migration 0008, but `replay` covers the other ways to let dead letters run, and `any` covers a compensation.
CREATE OR REPLACE FUNCTION needs_approval(p_action text, p_environment text, p_items bigint) RETURNS boolean LANGUAGE sql STABLE
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
    SELECT p_items > 0 AND (p_action = 'complete' OR EXISTS (
        SELECT FROM policy AS p
        WHERE (p.action = p_action
               OR p.action = 'replay' AND p_action = ANY ('{edit,release-cohort,retry-by-service,sweep,unhold}')
               OR p.action = 'any' AND p_action <> ALL ('{acknowledge,migrate,policy,prune,reconcile,runbook}'))
          AND p.environment IN ('any', p_environment)
          AND p.over_items < p_items
    ))
$$;

-- Whether a rule covers an operation, or one of the effects that its parameters give it, in either of its environments.
CREATE OR REPLACE FUNCTION plan_needs_approval(p_plan operations) RETURNS boolean LANGUAGE sql STABLE
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
    SELECT EXISTS (
        SELECT FROM (
            SELECT p_plan.action, p_plan.matched
            UNION ALL
            SELECT 'replay', p_plan.matched WHERE p_plan.action = 'import' AND p_plan.parameters -> 'as_they_were' = 'true'
            UNION ALL
            -- A job's confirmation of an earlier refund pays nothing.
            SELECT 'compensate', p_plan.matched
            WHERE p_plan.action = 'reconcile' AND p_plan.parameters ->> 'repair' = 'compensate'
              AND NOT p_plan.parameters ? 'confirms'
            UNION ALL
            SELECT unnest('{promote,park,hold}'::text[]), jsonb_array_length(p_plan.parameters -> 'holds')
            WHERE p_plan.action IN ('compensate', 'reconcile') AND jsonb_typeof(p_plan.parameters -> 'holds') = 'array'
        ) AS effect (action, items)
        WHERE needs_approval(effect.action, p_plan.environment, effect.items)
           OR needs_approval(effect.action, p_plan.selection ->> 'environment', effect.items))
$$;

-- As in migration 0024, but with plan_needs_approval.
CREATE OR REPLACE FUNCTION may_go_on(p_operation operations) RETURNS boolean LANGUAGE sql STABLE
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
    SELECT coalesce(is_approved(p_operation), CASE
        WHEN p_operation.plan_digest IS NOT NULL THEN true
        WHEN NOT plan_needs_approval(p_operation) THEN true
        -- A stored repair may have no plan. Its result must be recorded even under a newer policy.
        WHEN p_operation.action IN ('compensate', 'reconcile') THEN has_repair_in_effect(p_operation.operation_id)
        ELSE is_covered_by_repair(p_operation) OR ends_waves(p_operation) OR serves_trial(p_operation)
    END)
$$;

-- The wider rules apply to stored plans, as a new rule does. A superuser who runs this is not the owner.
ALTER TABLE approvals DISABLE TRIGGER approvals_are_decided;
SELECT request_missing_approvals();
ALTER TABLE approvals ENABLE TRIGGER approvals_are_decided;

-- Default privileges

-- Takes back what default privileges have granted on the functions that this transaction has created. Older grants may be
-- intended, so `doctor` only reports them. It recognizes them by the trigger function, which nobody needs to call.
DO $$
DECLARE
    v_revocation text;
BEGIN
    IF to_regclass('_sqlx_migrations') IS NULL THEN
        RETURN;
    END IF;
    FOR v_revocation IN
        SELECT format('REVOKE ALL ON FUNCTION %s FROM %s', p.oid::regprocedure, entry.grantee::regrole)
        FROM (VALUES (8, 'decide_operation'), (8, 'keep_to_policy'), (15, 'submit_request'), (15, 'name_requester'))
            AS created (version, name)
        JOIN _sqlx_migrations AS m ON m.version = created.version AND m.installed_on = now()
        JOIN pg_proc AS p ON p.proname = created.name AND p.pronamespace = 'whizbang_operator'::regnamespace
        CROSS JOIN LATERAL aclexplode(p.proacl) AS entry
        WHERE entry.grantee NOT IN (0, p.proowner)
    LOOP
        EXECUTE v_revocation;
    END LOOP;
END $$;
