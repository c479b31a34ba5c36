-- Lists the privileges that each verb needs, and whether the session's role has them. It reads only the catalog, and
-- omits what is missing, such as the tables of another era.
--
-- The parameters name the tables that a verb writes and the functions that it calls. Those functions run with the
-- caller's rights and change with every release, so this follows the calls in their source to see what they write.
WITH RECURSIVE searched_schema AS (
    SELECT n.oid, n.nspname, n.nspname = $service AS is_service
    FROM pg_namespace AS n
    WHERE n.nspname IN ($service, 'whizbang_operator') OR (n.nspname = 'public' AND $shares_public)
), relation AS (
    -- A table in public counts only if the service lacks its own.
    SELECT DISTINCT ON (s.nspname = 'whizbang_operator', c.relname)
           c.oid, c.relname::text AS name, s.nspname::text AS schema,
           s.nspname = 'whizbang_operator' AS is_audit_log, c.relkind = 'S' AS is_sequence
    FROM searched_schema AS s
    JOIN pg_class AS c ON c.relnamespace = s.oid
    WHERE c.relkind IN ('r', 'p', 'v', 'S')
      -- `all_items` has the saved rows of every service, so roles get only its views.
      AND (c.relname LIKE 'wh\_%' OR s.nspname = 'whizbang_operator' AND c.relname <> 'all_items')
    ORDER BY s.nspname = 'whizbang_operator', c.relname, s.is_service DESC
), routine AS (
    SELECT p.oid, p.proname::text AS name, s.nspname::text AS schema, p.prorettype = 'trigger'::regtype AS is_trigger,
           -- Calling a SECURITY DEFINER function needs no further privileges.
           CASE WHEN NOT p.prosecdef AND p.proname <> ALL ($idle_functions::text[]::name[]) THEN p.prosrc END AS source
    FROM searched_schema AS s
    JOIN pg_proc AS p ON p.pronamespace = s.oid
    -- The same goes for a function in public.
    WHERE s.nspname <> 'public' OR $service = 'public'
       OR NOT EXISTS (SELECT FROM pg_proc AS q
                      WHERE q.proname = p.proname AND q.pronamespace = to_regnamespace(quote_ident($service)))
), direct_need AS (
    SELECT * FROM unnest($verbs::text[], $names::text[], $privileges::text[]) AS n (verb, name, privilege)
    UNION
    -- Reading a view calls its functions.
    SELECT 'read', f.name, 'EXECUTE'
    FROM relation AS r
    JOIN pg_rewrite AS w ON w.ev_class = r.oid
    JOIN pg_depend AS p ON p.classid = 'pg_rewrite'::regclass AND p.objid = w.oid AND p.refclassid = 'pg_proc'::regclass
    JOIN routine AS f ON f.oid = p.refobjid
), side_effect AS MATERIALIZED (
    -- A write runs the table's triggers with the caller's rights. These are the bits of tgtype.
    SELECT r.name, event.privilege, f.name AS next_name, 'EXECUTE' AS next_privilege
    FROM relation AS r
    JOIN pg_trigger AS t ON t.tgrelid = r.oid AND NOT t.tgisinternal
    JOIN (VALUES (4, 'INSERT'), (8, 'DELETE'), (16, 'UPDATE')) AS event (bit, privilege) ON t.tgtype & event.bit <> 0
    JOIN routine AS f ON f.oid = t.tgfoid
    WHERE NOT r.is_audit_log
    UNION ALL
    -- An insert uses the sequences of its table's defaults.
    SELECT r.name, 'INSERT', s.name, 'USAGE'
    FROM relation AS r
    JOIN pg_attrdef AS d ON d.adrelid = r.oid
    JOIN pg_depend AS p ON p.classid = 'pg_attrdef'::regclass AND p.objid = d.oid AND p.refclassid = 'pg_class'::regclass
    JOIN relation AS s ON s.oid = p.refobjid AND s.is_sequence AND NOT s.is_audit_log
), step (name, privilege, next_name, next_privilege) AS (
    -- Which need leads to which, for all verbs together. Only the functions that this reaches are searched, because
    -- there may be megabytes of others.
    SELECT NULL::text COLLATE "C", NULL::text, name COLLATE "C", privilege FROM direct_need
    UNION
    SELECT reached.*, next.*
    FROM (SELECT DISTINCT next_name, next_privilege FROM step) AS reached (name, privilege)
    CROSS JOIN LATERAL (
        SELECT used.name, used.privilege
        FROM routine AS f CROSS JOIN LATERAL privileges_used_by(f.source) AS used
        WHERE reached.privilege = 'EXECUTE' AND f.name = reached.name AND used.privilege <> 'SELECT'
        UNION ALL
        SELECT e.next_name, e.next_privilege FROM side_effect AS e WHERE (e.name, e.privilege) = (reached.name, reached.privilege)
    ) AS next
    WHERE CASE next.privilege
        WHEN 'EXECUTE' THEN next.name IN (SELECT name FROM routine)
        ELSE (next.name, next.privilege = 'USAGE') IN (SELECT name, is_sequence FROM relation WHERE NOT is_audit_log)
    END
      -- The search can mistake a read for a lock. No change of ours ever alters a stored event.
      AND NOT (next.name IN ('wh_event_store', 'wh_event_body') AND next.privilege IN ('UPDATE', 'DELETE'))
), need AS (
    SELECT verb, name COLLATE "C", privilege FROM direct_need
    UNION
    SELECT need.verb, step.next_name, step.next_privilege FROM need JOIN step USING (name, privilege)
)
-- Everyone needs the schemas, and to read their tables.
SELECT 'read' AS verb, 'schema' AS kind, nspname::text AS schema, quote_ident(nspname) AS object, 'USAGE' AS privilege,
       has_schema_privilege(oid, 'USAGE') AS held, quote_ident(nspname) AS signature
FROM searched_schema WHERE nspname <> 'whizbang_operator'
UNION ALL
SELECT 'audit', 'schema', nspname::text, quote_ident(nspname), 'USAGE',
       has_schema_privilege(oid, 'USAGE'), quote_ident(nspname)
FROM searched_schema WHERE nspname = 'whizbang_operator'
UNION ALL
SELECT CASE WHEN is_audit_log THEN 'audit' ELSE 'read' END, 'table', schema, format('%I.%I', schema, name), 'SELECT',
       has_table_privilege(oid, 'SELECT'), format('%I.%I', schema, name)
FROM relation WHERE NOT is_sequence
UNION ALL
-- A service that was upgraded to 0.1024.0 may have left copies of its dead letters in public. Several checks read them.
SELECT 'read', 'table', 'public', 'public.wh_dead_letters', 'SELECT', has_table_privilege(oid, 'SELECT'),
       'public.wh_dead_letters'
FROM pg_class
WHERE relname = 'wh_dead_letters' AND relnamespace = to_regnamespace('public') AND oid NOT IN (SELECT oid FROM relation)
UNION ALL
SELECT 'erase', 'table', 'public', 'public.wh_dead_letters', 'DELETE', has_table_privilege(oid, 'DELETE'),
       'public.wh_dead_letters'
FROM pg_class
WHERE $erases_old_copies AND relname = 'wh_dead_letters' AND relnamespace = to_regnamespace('public')
UNION ALL
-- Each verb needs its writes, and to call its functions. A trigger's function needs no EXECUTE.
SELECT verb, CASE WHEN is_sequence THEN 'sequence' ELSE 'table' END, schema, format('%I.%I', schema, name), privilege,
       CASE WHEN is_sequence THEN has_sequence_privilege(oid, privilege) ELSE has_table_privilege(oid, privilege) END,
       format('%I.%I', schema, name)
FROM need JOIN relation USING (name) WHERE privilege <> 'EXECUTE'
UNION ALL
SELECT verb, 'function', schema, format('%I.%I(%s)', schema, name, pg_get_function_identity_arguments(oid)), 'EXECUTE',
       has_function_privilege(oid, 'EXECUTE'), oid::regprocedure::text
FROM need JOIN routine USING (name) WHERE privilege = 'EXECUTE' AND NOT is_trigger
ORDER BY verb, kind DESC, object, privilege
