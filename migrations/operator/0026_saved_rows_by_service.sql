-- A role sees the items of a service, with their saved rows, only if it may read that service's outbox. Views enforce that,
-- because row-level security makes pg_dump fail. The items of a service whose schema is gone stay visible.

DROP POLICY IF EXISTS items_stay_within_their_service ON items;
ALTER TABLE items DISABLE ROW LEVEL SECURITY;
ALTER TABLE items RENAME TO all_items;
COMMENT ON TABLE all_items IS 'The items of every service. Only the owner and backups should be able to read this table.';

-- The operations whose items the current role must not see. The estimates are those of a database with one service.
CREATE FUNCTION hidden_operations() RETURNS SETOF uuid LANGUAGE plpgsql STABLE PARALLEL SAFE COST 1 ROWS 1
SET search_path = pg_catalog, whizbang_operator, pg_temp AS $$
DECLARE
    v_services text[] := ARRAY(
        SELECT (SELECT n.nspname::text FROM pg_namespace AS n WHERE n.oid = c.relnamespace)
        FROM pg_class AS c
        WHERE c.relname = 'wh_outbox'
          AND NOT (has_schema_privilege(c.relnamespace, 'USAGE') AND has_table_privilege(c.oid, 'SELECT')));
BEGIN
    IF v_services = '{}' THEN
        RETURN;
    ELSIF NOT has_table_privilege('whizbang_operator.all_items', 'SELECT') THEN
        RETURN QUERY SELECT o.operation_id FROM operations AS o WHERE o.service = ANY (v_services);
    END IF;
END $$;
GRANT EXECUTE ON FUNCTION hidden_operations() TO PUBLIC;

-- Without the barrier, a condition of the reader could see a row before the view has removed it.
CREATE VIEW items WITH (security_barrier) AS
SELECT * FROM all_items AS i WHERE i.operation_id NOT IN (SELECT id FROM hidden_operations() AS id);
COMMENT ON VIEW items IS 'The items of the services that the role may read. Changes are recorded through this view.';

-- No join can use an index through a barrier. This view needs none, because it hides values instead of rows.
CREATE VIEW masked_items AS
SELECT i.operation_id, i.ordinal, i.named, i.source_table, i.message_id, i.dead_letter_id, i.stream_id, i.result, i.code,
       CASE WHEN i.operation_id NOT IN (SELECT id FROM hidden_operations() AS id) THEN i.message END AS message,
       CASE WHEN i.operation_id NOT IN (SELECT id FROM hidden_operations() AS id) THEN i.before END AS before,
       CASE WHEN i.operation_id NOT IN (SELECT id FROM hidden_operations() AS id) THEN i.after END AS after,
       i.chunk
FROM all_items AS i;
COMMENT ON VIEW masked_items IS 'All items, with contents only for the services that the role may read. Use it in joins.';

-- These functions run with the owner's rights, and must reach every row. Only the name of the table changes in them.
DO $$
DECLARE
    v_function oid;
BEGIN
    FOR v_function IN
        SELECT p.oid FROM pg_proc AS p
        WHERE p.pronamespace = 'whizbang_operator'::regnamespace AND p.proname IN (
            'items_digest', 'prune_items', 'erase_items', 'finish_job_run', 'keep_to_policy', 'is_covered_by_repair',
            'ends_waves', 'serves_trial')
    LOOP
        EXECUTE regexp_replace(pg_get_functiondef(v_function), '(FROM|JOIN|UPDATE) items AS', '\1 all_items AS', 'g');
    END LOOP;
END $$;

-- The grants move to the views. A role that can dump every service keeps the table, so that no backup starts to fail.
DO $$
DECLARE
    v_grant record;
    v_role  text;
BEGIN
    FOR v_grant IN
        SELECT entry.privilege_type AS privilege,
               CASE WHEN entry.grantee = 0 THEN 'public' ELSE pg_get_userbyid(entry.grantee)::text END AS role,
               CASE WHEN entry.is_grantable THEN ' WITH GRANT OPTION' ELSE '' END AS option
        FROM pg_class AS c CROSS JOIN LATERAL aclexplode(c.relacl) AS entry
        WHERE c.oid = 'all_items'::regclass AND entry.grantee <> c.relowner
    LOOP
        v_role := quote_ident(v_grant.role);
        EXECUTE format('GRANT %s ON items TO %s%s', v_grant.privilege, v_role, v_grant.option);
        IF v_grant.privilege = 'SELECT' THEN
            EXECUTE format('GRANT SELECT ON masked_items TO %s%s', v_role, v_grant.option);
            CONTINUE WHEN NOT EXISTS (
                SELECT FROM pg_class AS outbox JOIN pg_class AS c ON c.relnamespace = outbox.relnamespace
                WHERE outbox.relname = 'wh_outbox' AND c.relkind IN ('r', 'p', 'S')
                  AND NOT has_table_privilege(v_grant.role, c.oid, 'SELECT'));
        END IF;
        EXECUTE format('REVOKE %s ON all_items FROM %s CASCADE', v_grant.privilege, v_role);
    END LOOP;
END $$;
