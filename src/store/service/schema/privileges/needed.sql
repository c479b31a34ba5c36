-- Lists the privileges that each verb needs, and whether the session's role has them. It reads only the catalog, and
-- omits what is missing, such as the tables of another era.
--
-- The parameters name the tables that a verb writes and the functions that it calls. Those functions run with the
-- caller's rights and change with every release, so this follows the calls in their source to see what they write.
WITH RECURSIVE need AS (
    SELECT * FROM unnest($verbs::text[], $kinds::text[], $names::text[], $privileges::text[])
        AS n (verb, kind, name, privilege)
), searched_schema AS (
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
           -- Calling one of our SECURITY DEFINER functions needs no further privileges.
           CASE WHEN p.prosecdef THEN '' ELSE p.prosrc END AS source
    FROM searched_schema AS s
    JOIN pg_proc AS p ON p.pronamespace = s.oid
    -- The same goes for a function in public.
    WHERE s.nspname <> 'public' OR $service = 'public'
       OR NOT EXISTS (SELECT FROM pg_proc AS q
                      WHERE q.proname = p.proname AND q.pronamespace = to_regnamespace(quote_ident($service)))
), entry_point AS (
    -- The functions that a verb calls itself.
    SELECT need.verb, f.oid
    FROM need JOIN routine AS f ON need.kind = 'function' AND f.name = need.name
    UNION
    -- The triggers of its tables run with the caller's rights too.
    SELECT need.verb, t.tgfoid
    FROM need
    JOIN relation AS r ON need.kind = 'table' AND r.name = need.name AND NOT r.is_audit_log
    JOIN pg_trigger AS t ON t.tgrelid = r.oid AND NOT t.tgisinternal
    UNION
    -- Reading a view calls its functions.
    SELECT 'read', f.oid
    FROM relation AS r
    JOIN pg_rewrite AS w ON w.ev_class = r.oid
    JOIN pg_depend AS p ON p.classid = 'pg_rewrite'::regclass AND p.objid = w.oid AND p.refclassid = 'pg_proc'::regclass
    JOIN routine AS f ON f.oid = p.refobjid
), trigger_call AS MATERIALIZED (
    -- A function that writes to a table calls its triggers. These bits of tgtype stand for INSERT, DELETE and UPDATE.
    SELECT DISTINCT f.oid AS caller, t.tgfoid AS called
    FROM pg_trigger AS t
    JOIN relation AS r ON r.oid = t.tgrelid AND NOT r.is_audit_log
    JOIN (VALUES (4, 'insert\s+into'), (8, 'delete\s+from'), (16, 'update')) AS event (bit, verb)
        ON t.tgtype & event.bit <> 0
    JOIN routine AS f ON strpos(f.source, r.name) > 0
    WHERE NOT t.tgisinternal AND f.source ~* (event.verb || '\s+(only\s+)?("?\w+"?\.)?"?' || r.name || '\M')
), reached_routine AS (
    -- Every function that an entry point can lead to. Each brings its source along, because with a join the planner
    -- would search the source of every function. strpos spares most pairs the regular expression.
    SELECT f.oid, f.source FROM entry_point JOIN routine AS f USING (oid)
    UNION
    SELECT next.oid, next.source
    FROM reached_routine AS c
    CROSS JOIN LATERAL (
        SELECT f.oid, f.source
        FROM routine AS f WHERE strpos(c.source, f.name) > 0 AND c.source ~ ('\m' || f.name || '"?\s*\(')
        UNION ALL
        SELECT f.oid, f.source FROM trigger_call AS t JOIN routine AS f ON f.oid = t.called WHERE t.caller = c.oid
    ) AS next
), call AS MATERIALIZED (
    -- The calls among those, searched once and then followed for each verb.
    SELECT c.oid AS caller, f.oid AS called
    FROM reached_routine AS c
    JOIN routine AS f ON strpos(c.source, f.name) > 0 AND c.source ~ ('\m' || f.name || '"?\s*\(')
    UNION ALL
    SELECT caller, called FROM trigger_call
), called_by_verb AS (
    SELECT verb, oid FROM entry_point
    UNION
    SELECT u.verb, call.called FROM called_by_verb AS u JOIN call ON call.caller = u.oid
), routine_write AS MATERIALIZED (
    -- A function needs a privilege if the name of a relation stands between these two patterns in its source.
    SELECT f.oid AS routine, r.oid, way.privilege
    FROM reached_routine AS f
    JOIN relation AS r ON NOT r.is_audit_log AND strpos(f.source, r.name) > 0
    JOIN (VALUES
        ('INSERT', 'insert\s+into\s+', ''),
        -- One statement may have several inserts, and DO UPDATE belongs to the last one before it.
        ('UPDATE', 'insert\s+into\s+', '((?!insert\s+into)[^\x3b])*\mdo\s+update\M'),
        ('UPDATE', 'update\s+', ''),
        ('DELETE', 'delete\s+from\s+', ''),
        -- Locking requires UPDATE. \x3b is the semicolon that ends a statement.
        ('UPDATE', '(from|join)\s+', '[^\x3b]*\mfor\s+(no\s+key\s+)?(key\s+)?(update|share)\M'),
        -- A sequence is named in quotes.
        ('USAGE', '''', '')
    ) AS way (privilege, before, after) ON r.is_sequence = (way.privilege = 'USAGE')
    WHERE f.source ~* (way.before || '(only\s+)?("?\w+"?\.)?"?' || r.name || '\M' || way.after)
      -- The patterns can mistake a read for a lock. No change of ours ever alters a stored event.
      AND NOT (r.name IN ('wh_event_store', 'wh_event_body') AND way.privilege IN ('UPDATE', 'DELETE'))
), verb_write AS (
    SELECT need.verb, r.oid, r.schema, r.name, r.is_sequence, need.privilege
    FROM need JOIN relation AS r ON need.kind = 'table' AND r.name = need.name
    UNION
    SELECT u.verb, r.oid, r.schema, r.name, r.is_sequence, w.privilege
    FROM called_by_verb AS u JOIN routine_write AS w ON w.routine = u.oid JOIN relation AS r ON r.oid = w.oid
), default_sequence AS (
    -- An insert uses the sequences of its table's defaults.
    SELECT t.verb, s.oid, s.schema, s.name, true AS is_sequence, 'USAGE' AS privilege
    FROM verb_write AS t
    JOIN pg_attrdef AS d ON d.adrelid = t.oid
    JOIN pg_depend AS p ON p.classid = 'pg_attrdef'::regclass AND p.objid = d.oid AND p.refclassid = 'pg_class'::regclass
    JOIN relation AS s ON s.oid = p.refobjid AND s.is_sequence AND NOT s.is_audit_log
    WHERE t.privilege = 'INSERT'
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
-- A service that was upgraded from era B may have left copies of its dead letters in public. Several checks read them.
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
FROM (SELECT * FROM verb_write UNION SELECT * FROM default_sequence) AS t
UNION ALL
SELECT verb, 'function', schema, format('%I.%I(%s)', schema, name, pg_get_function_identity_arguments(oid)), 'EXECUTE',
       has_function_privilege(oid, 'EXECUTE'), oid::regprocedure::text
FROM called_by_verb AS u JOIN routine AS f USING (oid) WHERE NOT f.is_trigger
ORDER BY verb, kind DESC, object, privilege
