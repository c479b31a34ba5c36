-- Lists the privileges that configured SQL needs, in the columns of needed.sql. It finds the objects by their names in
-- the text, because a role that lacks the privileges can't have the server analyze the statements.
WITH RECURSIVE object AS (
    -- Every relation and function, with a regular expression for its name in SQL. The service's schema is on the search
    -- path, so its qualifier is optional. Special characters in a name match any character.
    SELECT o.*, n.nspname::text AS schema,
           '("?' || regexp_replace(n.nspname, '\W', '.', 'g') || '"?\.)'
           || CASE WHEN n.nspname = $service THEN '?' ELSE '' END
           || '"?' || regexp_replace(o.name, '\W', '.', 'g') || '\M"?' AS pattern
    FROM (
        SELECT c.oid, c.relnamespace AS namespace, c.relname::text AS name, NULL AS source,
               CASE c.relkind WHEN 'S' THEN 'sequence' ELSE 'table' END AS kind
        FROM pg_class AS c WHERE c.relkind IN ('r', 'p', 'v', 'm', 'f', 'S')
        UNION ALL
        -- What a SECURITY DEFINER function does needs no privileges of the caller.
        SELECT p.oid, p.pronamespace, p.proname::text, CASE WHEN p.prosecdef THEN '' ELSE p.prosrc END, 'function'
        FROM pg_proc AS p WHERE p.prokind = 'f'
    ) AS o
    JOIN pg_namespace AS n ON n.oid = o.namespace
    WHERE n.nspname NOT LIKE 'pg\_%' AND n.nspname <> 'information_schema'
), code AS (
    -- The configured statements, and the source of every function that they lead to, which runs with the caller's
    -- rights. Here and below, a CASE tries strpos before the slow regular expression.
    SELECT given.verb, NULL::oid AS function, given.source COLLATE "C"
    FROM unnest($verbs::text[], $statements::text[]) AS given (verb, source)
    UNION
    SELECT code.verb, f.oid, f.source COLLATE "C"
    FROM code JOIN object AS f ON f.kind = 'function'
    WHERE CASE WHEN strpos(lower(code.source), lower(f.name)) > 0
               THEN code.source ~* ('(^|[^\w."])' || f.pattern || '\s*\(') END
), used AS (
    -- The code needs a privilege if the name of a relation stands between these two patterns. \x3b is a semicolon.
    SELECT code.verb, o.oid, o.kind, way.privilege
    FROM code
    JOIN object AS o ON o.kind <> 'function' AND strpos(lower(code.source), lower(o.name)) > 0
    JOIN (VALUES
        ('SELECT', '(\m(from|join|using|table|into|update)\s+|,\s*)(only\s+)?', '(?!\.)'),
        ('INSERT', '\minsert\s+into\s+', ''),
        ('UPDATE', '\minsert\s+into\s+', '((?!\minsert\s).)*\mdo\s+update\M'),
        ('UPDATE', '\mupdate\s+(only\s+)?', ''),
        ('UPDATE', '\m(from|join)\s+', '[^\x3b]*\mfor\s+(no\s+key\s+)?(key\s+)?(update|share)\M'),
        ('DELETE', '\mdelete\s+from\s+(only\s+)?', ''),
        ('USAGE', '\mnextval\s*\(\s*.', '')
    ) AS way (privilege, before, after) ON (o.kind = 'sequence') = (way.privilege = 'USAGE')
    WHERE CASE WHEN strpos(lower(code.source), lower(o.name)) > 0
               THEN code.source ~* (way.before || o.pattern || way.after) END
    UNION
    SELECT code.verb, code.function, 'function', 'EXECUTE' FROM code WHERE code.function IS NOT NULL
), needed AS (
    SELECT used.verb, o.*, used.privilege FROM used JOIN object AS o ON o.oid = used.oid AND o.kind = used.kind
    UNION
    -- An insert uses the sequences of its table's defaults.
    SELECT used.verb, s.*, 'USAGE'
    FROM used
    JOIN pg_attrdef AS d ON d.adrelid = used.oid AND used.privilege = 'INSERT'
    JOIN pg_depend AS p ON p.classid = 'pg_attrdef'::regclass AND p.objid = d.oid AND p.refclassid = 'pg_class'::regclass
    JOIN object AS s ON s.oid = p.refobjid AND s.kind = 'sequence'
)
SELECT verb, kind, schema, privilege,
       format('%I.%I', schema, name)
           || CASE kind WHEN 'function' THEN '(' || pg_get_function_identity_arguments(oid) || ')' ELSE '' END AS object,
       CASE kind
           WHEN 'function' THEN has_function_privilege(oid, privilege)
           WHEN 'sequence' THEN has_sequence_privilege(oid, privilege)
           ELSE has_table_privilege(oid, privilege)
       END AS held,
       CASE kind WHEN 'function' THEN oid::regprocedure::text ELSE format('%I.%I', schema, name) END AS signature
FROM needed
UNION
SELECT verb, 'schema', schema, 'USAGE', quote_ident(schema), has_schema_privilege(namespace, 'USAGE'), quote_ident(schema)
FROM needed
