-- Lists the privileges that configured SQL needs, in the columns of needed.sql.
WITH RECURSIVE object AS (
    SELECT o.*, n.nspname::text AS schema
    FROM (
        SELECT c.oid, c.relnamespace AS namespace, c.relname::text AS name,
               CASE c.relkind WHEN 'S' THEN 'sequence' ELSE 'table' END AS kind
        FROM pg_class AS c WHERE c.relkind IN ('r', 'p', 'v', 'm', 'f', 'S')
        UNION ALL
        SELECT p.oid, p.pronamespace, p.proname::text, 'function' FROM pg_proc AS p WHERE p.prokind = 'f'
    ) AS o
    JOIN pg_namespace AS n ON n.oid = o.namespace
    WHERE n.nspname NOT LIKE 'pg\_%' AND n.nspname <> 'information_schema'
), used AS (
    -- The configured statements, what they use, and what the functions among that use in turn.
    SELECT given.verb, NULL::oid AS oid, NULL AS kind, NULL AS privilege, given.source COLLATE "C"
    FROM unnest($verbs::text[], $statements::text[]) AS given (verb, source)
    UNION
    -- What a SECURITY DEFINER function does needs no privileges of the caller.
    SELECT code.verb, o.oid, o.kind, found.privilege,
           (SELECT p.prosrc FROM pg_proc AS p WHERE o.kind = 'function' AND p.oid = o.oid AND NOT p.prosecdef)
    FROM used AS code
    CROSS JOIN LATERAL privileges_used_by(code.source) AS found
    -- The service's schema is on the search path.
    JOIN object AS o ON o.name = found.name AND o.schema = coalesce(found.schema, $service)
     AND o.kind = CASE found.privilege WHEN 'EXECUTE' THEN 'function' WHEN 'USAGE' THEN 'sequence' ELSE 'table' END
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
