-- Lists the privileges that each verb needs and whether the session's role has them, using only the catalog. Missing
-- objects, such as tables of another era, are omitted. The service's functions run with the caller's rights and change
-- with every release, so we read their source to see what they touch.
WITH RECURSIVE need AS (
    SELECT * FROM unnest($verbs::text[], $kinds::text[], $names::text[], $privileges::text[])
        AS n (verb, kind, name, privilege)
), home AS (
    SELECT n.oid, n.nspname, n.nspname = $service AS own
    FROM pg_namespace AS n
    WHERE n.nspname IN ($service, 'whizbang_operator') OR (n.nspname = 'public' AND $shares_public)
), relation AS (
    SELECT DISTINCT ON (home.nspname = 'whizbang_operator', c.relname)
           c.oid, c.relname::text AS name, home.nspname::text AS schema, home.nspname = 'whizbang_operator' AS ours,
           c.relkind = 'S' AS is_sequence
    FROM home
    JOIN pg_class AS c ON c.relnamespace = home.oid
    WHERE c.relkind IN ('r', 'p', 'v', 'S')
      AND (c.relname LIKE 'wh\_%' OR home.nspname = 'whizbang_operator')
      -- Use a table in public only if the service lacks its own.
    ORDER BY home.nspname = 'whizbang_operator', c.relname, home.own DESC
), routine AS (
    SELECT p.oid, p.proname::text AS name, home.nspname::text AS schema, p.prorettype = 'trigger'::regtype AS is_trigger,
           -- Calling one of our SECURITY DEFINER functions needs no further privileges.
           CASE WHEN p.prosecdef THEN '' ELSE p.prosrc END AS source
    FROM home
    JOIN pg_proc AS p ON p.pronamespace = home.oid
    WHERE home.nspname <> 'public' OR $service = 'public'
       OR NOT EXISTS (SELECT FROM pg_proc AS q
                      WHERE q.proname = p.proname AND q.pronamespace = to_regnamespace(quote_ident($service)))
), root AS (
    SELECT need.verb, f.oid
    FROM need JOIN routine AS f ON need.kind = 'function' AND f.name = need.name
    UNION
    -- Triggers run with the caller's rights.
    SELECT need.verb, t.tgfoid
    FROM need
    JOIN relation AS r ON need.kind = 'table' AND r.name = need.name AND NOT r.ours
    JOIN pg_trigger AS t ON t.tgrelid = r.oid AND NOT t.tgisinternal
    UNION
    -- Reading a view calls its functions.
    SELECT 'read', f.oid
    FROM relation AS r
    JOIN pg_rewrite AS w ON w.ev_class = r.oid
    JOIN pg_depend AS p ON p.classid = 'pg_rewrite'::regclass AND p.objid = w.oid AND p.refclassid = 'pg_proc'::regclass
    JOIN routine AS f ON f.oid = p.refobjid
), firing AS MATERIALIZED (
    -- Writing to a table calls its triggers. These bits of tgtype stand for INSERT, DELETE and UPDATE.
    SELECT DISTINCT f.oid AS caller, t.tgfoid AS called
    FROM pg_trigger AS t
    JOIN relation AS r ON r.oid = t.tgrelid AND NOT r.ours
    JOIN (VALUES (4, 'insert\s+into'), (8, 'delete\s+from'), (16, 'update')) AS event (bit, verb) ON t.tgtype & event.bit <> 0
    JOIN routine AS f ON strpos(f.source, r.name) > 0
    WHERE NOT t.tgisinternal AND f.source ~* (event.verb || '\s+(only\s+)?("?\w+"?\.)?"?' || r.name || '\M')
), reached AS (
    SELECT oid FROM root
    UNION
    SELECT next.oid
    FROM reached
    JOIN routine AS c ON c.oid = reached.oid
    CROSS JOIN LATERAL (
        SELECT f.oid FROM routine AS f WHERE strpos(c.source, f.name) > 0 AND c.source ~ ('\m' || f.name || '"?\s*\(')
        UNION ALL
        SELECT firing.called FROM firing WHERE firing.caller = c.oid
    ) AS next
), reached_routine AS MATERIALIZED (
    -- Otherwise the planner would search the source of every function before it joins.
    SELECT f.oid, f.source FROM reached JOIN routine AS f USING (oid)
), call AS MATERIALIZED (
    SELECT c.oid AS caller, f.oid AS called
    FROM reached_routine AS c
    JOIN routine AS f ON strpos(c.source, f.name) > 0 AND c.source ~ ('\m' || f.name || '"?\s*\(')
    UNION ALL
    SELECT caller, called FROM firing
), used AS (
    SELECT verb, oid FROM root
    UNION
    SELECT used.verb, call.called FROM used JOIN call ON call.caller = used.oid
), touch AS MATERIALIZED (
    SELECT f.oid AS routine, r.oid, way.privilege
    FROM reached_routine AS f
    JOIN relation AS r ON NOT r.ours AND strpos(f.source, r.name) > 0
    JOIN (VALUES
        ('INSERT', 'insert\s+into\s+', ''),
        -- One statement may have several inserts, and DO UPDATE belongs to the last one before it.
        ('UPDATE', 'insert\s+into\s+', '((?!insert\s+into)[^\x3b])*\mdo\s+update\M'),
        ('UPDATE', 'update\s+', ''),
        ('DELETE', 'delete\s+from\s+', ''),
        -- Locking requires UPDATE. \x3b is the semicolon that ends a statement.
        ('UPDATE', '(from|join)\s+', '[^\x3b]*\mfor\s+(no\s+key\s+)?(key\s+)?(update|share)\M'),
        ('USAGE', '''', '')
    ) AS way (privilege, before, after) ON r.is_sequence = (way.privilege = 'USAGE')
    WHERE f.source ~* (way.before || '(only\s+)?("?\w+"?\.)?"?' || r.name || '\M' || way.after)
      -- The patterns can mistake a read for a lock. No change of ours ever alters a stored event.
      AND NOT (r.name IN ('wh_event_store', 'wh_event_body') AND way.privilege IN ('UPDATE', 'DELETE'))
), touched AS (
    SELECT need.verb, r.oid, r.schema, r.name, r.is_sequence, need.privilege
    FROM need JOIN relation AS r ON need.kind = 'table' AND r.name = need.name
    UNION
    SELECT used.verb, r.oid, r.schema, r.name, r.is_sequence, touch.privilege
    FROM used JOIN touch ON touch.routine = used.oid JOIN relation AS r ON r.oid = touch.oid
), sequenced AS (
    SELECT t.verb, s.oid, s.schema, s.name, true AS is_sequence, 'USAGE' AS privilege
    FROM touched AS t
    JOIN pg_attrdef AS d ON d.adrelid = t.oid
    JOIN pg_depend AS p ON p.classid = 'pg_attrdef'::regclass AND p.objid = d.oid AND p.refclassid = 'pg_class'::regclass
    JOIN relation AS s ON s.oid = p.refobjid AND s.is_sequence AND NOT s.ours
    WHERE t.privilege = 'INSERT'
)
SELECT 'read' AS verb, 'schema' AS kind, nspname::text AS schema, quote_ident(nspname) AS object, 'USAGE' AS privilege,
       has_schema_privilege(oid, 'USAGE') AS held, quote_ident(nspname) AS signature
FROM home WHERE nspname <> 'whizbang_operator'
UNION ALL
SELECT 'audit', 'schema', nspname::text, quote_ident(nspname), 'USAGE', has_schema_privilege(oid, 'USAGE'), quote_ident(nspname)
FROM home WHERE nspname = 'whizbang_operator'
UNION ALL
SELECT CASE WHEN ours THEN 'audit' ELSE 'read' END, 'table', schema, format('%I.%I', schema, name), 'SELECT',
       has_table_privilege(oid, 'SELECT'), format('%I.%I', schema, name)
FROM relation WHERE NOT is_sequence
UNION ALL
-- A service that was upgraded from era B may have left copies of its dead letters in public. Several checks read them.
SELECT 'read', 'table', 'public', 'public.wh_dead_letters', 'SELECT', has_table_privilege(oid, 'SELECT'),
       'public.wh_dead_letters'
FROM pg_class
WHERE relname = 'wh_dead_letters' AND relnamespace = to_regnamespace('public') AND oid NOT IN (SELECT oid FROM relation)
UNION ALL
SELECT verb, CASE WHEN is_sequence THEN 'sequence' ELSE 'table' END, schema, format('%I.%I', schema, name), privilege,
       CASE WHEN is_sequence THEN has_sequence_privilege(oid, privilege) ELSE has_table_privilege(oid, privilege) END,
       format('%I.%I', schema, name)
FROM (SELECT * FROM touched UNION SELECT * FROM sequenced) AS t
UNION ALL
SELECT verb, 'function', schema, format('%I.%I(%s)', schema, name, pg_get_function_identity_arguments(oid)), 'EXECUTE',
       has_function_privilege(oid, 'EXECUTE'), oid::regprocedure::text
FROM used JOIN routine AS f USING (oid) WHERE NOT f.is_trigger
ORDER BY verb, kind DESC, object, privilege
