-- A rule of the policy also applies to the plans that were stored before it was set.

-- Makes the open plans that the policy covers wait for approval, as if their approval had expired.
CREATE FUNCTION request_missing_approvals() RETURNS void LANGUAGE plpgsql
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
BEGIN
    -- Wait for plans that are being stored, because they were checked against the earlier policy.
    LOCK TABLE operations IN SHARE MODE;

    INSERT INTO approvals (operation_id)
    SELECT o.operation_id
    FROM operations AS o
    WHERE o.plan_digest IS NOT NULL AND o.settled_at IS NULL AND o.glass_broken_at IS NULL
      AND needs_approval(o.action, o.environment, o.matched)
      -- A repair that has begun may have acted outside of the database, and must be able to record that.
      AND NOT EXISTS (SELECT FROM repairs AS r WHERE r.operation_id = o.operation_id)
    ON CONFLICT (operation_id) DO NOTHING;
END $$;
REVOKE ALL ON FUNCTION request_missing_approvals() FROM PUBLIC;

CREATE FUNCTION apply_policy_to_plans() RETURNS trigger LANGUAGE plpgsql
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
BEGIN
    PERFORM request_missing_approvals();
    RETURN NULL;
END $$;
-- Triggers fire in the order of their names, so policy_is_its_owners has refused other roles by now.
CREATE TRIGGER policy_reaches_stored_plans AFTER INSERT OR UPDATE ON policy
    FOR EACH STATEMENT EXECUTE FUNCTION apply_policy_to_plans();

SELECT request_missing_approvals();

-- Plans are listed by the time at which they were applied, so operations_started_idx doesn't help to find them.
CREATE INDEX operations_plans_idx ON operations (service) WHERE plan_digest IS NOT NULL;
