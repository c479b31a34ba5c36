-- Services that share a database also share this schema. A role may approve the plans of a service, and read its items with
-- their saved rows, only if it may read that service's outbox.
--
-- The items of a service whose schema is gone stay visible, because nothing says any more who could read it.

-- This runs on behalf of decide_operation, where current_user is the owner.
CREATE FUNCTION refuse_decision_of_outsider() RETURNS trigger LANGUAGE plpgsql
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
DECLARE
    v_role    name := coalesce(nullif(current_setting('role'), 'none'), session_user);
    v_service text := (SELECT o.service FROM operations AS o WHERE o.operation_id = NEW.operation_id);
BEGIN
    IF EXISTS (
        SELECT FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = c.relnamespace
        WHERE c.relname = 'wh_outbox' AND n.nspname::text = v_service
          AND NOT (has_schema_privilege(v_role, n.oid, 'USAGE') AND has_table_privilege(v_role, c.oid, 'SELECT'))
    ) THEN
        RAISE EXCEPTION 'role % is not allowed to read service %, so it can''t decide on its plans', v_role, v_service
            USING ERRCODE = 'insufficient_privilege';
    END IF;
    RETURN NEW;
END $$;
REVOKE ALL ON FUNCTION refuse_decision_of_outsider() FROM PUBLIC;
CREATE TRIGGER approvals_stay_within_their_service BEFORE UPDATE OF decision ON approvals
    FOR EACH ROW EXECUTE FUNCTION refuse_decision_of_outsider();

-- The policy calls no function of ours, because existing roles would have no grant on it.
CREATE POLICY items_stay_within_their_service ON items USING (NOT EXISTS (
    SELECT FROM operations AS o
    WHERE o.operation_id = items.operation_id AND o.service = ANY (ARRAY(
        SELECT n.nspname::text COLLATE "default"
        FROM pg_catalog.pg_class AS c JOIN pg_catalog.pg_namespace AS n ON n.oid = c.relnamespace
        WHERE c.relname = 'wh_outbox'
          AND NOT (pg_catalog.has_schema_privilege(n.oid, 'USAGE') AND pg_catalog.has_table_privilege(c.oid, 'SELECT'))))
));

-- Any reader can still verify the whole audit log. This returns only the digests that the log already contains.
ALTER FUNCTION items_digest(uuid, integer) SECURITY DEFINER;

-- Row-level security makes pg_dump and earlier versions of whizbang fail for everybody but the owner, so it is enabled only
-- where it protects something. If a service is added later, the script of `migrate grants` enables it.
DO $$
BEGIN
    IF (SELECT count(*) FROM pg_class AS c WHERE c.relname = 'wh_outbox' AND c.relpersistence <> 't') > 1 THEN
        ALTER TABLE items ENABLE ROW LEVEL SECURITY;
    END IF;
END $$;
