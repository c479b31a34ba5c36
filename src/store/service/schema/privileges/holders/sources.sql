-- Finds who can write to a service's tables, approve, request and act as a runner, using only the catalog.
--
-- It defines `source`, the roles that have an ability directly and why, and `holder`, the members of each such role.
-- Starting from the few roles that the objects name stays cheap with thousands of roles.
WITH RECURSIVE relation AS (
    SELECT c.oid, c.relname::text AS name, c.relowner, c.relacl, n.nspname::text AS schema, n.nspowner
    FROM pg_class AS c
    JOIN pg_namespace AS n ON n.oid = c.relnamespace
    WHERE c.relkind IN ('r', 'p', 'v') AND n.nspname IN ($service, 'public', 'whizbang_operator')
), guarded_table AS (
    -- Any of these privileges on the table gives the ability.
    SELECT 'write' AS ability, r.*, '{INSERT,UPDATE,DELETE,TRUNCATE}'::text[] AS privileges
    FROM relation AS r
    WHERE r.schema = $service AND starts_with(r.name, 'wh_')
       -- On 0.962.0, the services share the dead letters in public.
       OR r.schema = 'public' AND r.name = 'wh_dead_letters'
          AND NOT EXISTS (SELECT FROM relation AS own WHERE own.schema = $service AND own.name = r.name)
    UNION ALL
    SELECT 'run', r.*, '{INSERT}'::text[]
    FROM relation AS r
    WHERE r.schema = 'whizbang_operator' AND r.name = 'runners'
), guarded_function AS (
    -- EXECUTE on the function gives the ability.
    SELECT CASE p.proname WHEN 'decide_operation' THEN 'approve' ELSE 'request' END AS ability, p.proowner, n.nspowner,
           coalesce(p.proacl, acldefault('f', p.proowner)) AS proacl
    FROM pg_proc AS p
    JOIN pg_namespace AS n ON n.oid = p.pronamespace
    WHERE n.nspname = 'whizbang_operator' AND p.proname IN ('decide_operation', 'submit_request')
), source (ability, grantee, basis, table_name, privilege) AS (
    -- A grant on the table or on one of its columns.
    SELECT g.ability, entry.grantee, 'grant', g.name, entry.privilege_type
    FROM guarded_table AS g
    CROSS JOIN LATERAL (
        SELECT g.relacl
        UNION ALL
        SELECT a.attacl FROM pg_attribute AS a WHERE a.attrelid = g.oid AND a.attacl IS NOT NULL AND NOT a.attisdropped
    ) AS list (acl)
    CROSS JOIN LATERAL aclexplode(list.acl) AS entry
    WHERE entry.privilege_type = ANY (g.privileges) AND entry.grantee <> g.relowner
    UNION
    SELECT g.ability, entry.grantee, 'grant', NULL, NULL
    FROM guarded_function AS g CROSS JOIN LATERAL aclexplode(g.proacl) AS entry
    WHERE entry.grantee <> g.proowner
    UNION
    -- An owner can restore any privilege that it gave up, and the owner of a schema can replace its objects.
    SELECT g.ability, unnest(ARRAY[g.relowner, g.nspowner]), 'owner', NULL, NULL FROM guarded_table AS g
    UNION
    SELECT g.ability, unnest(ARRAY[g.proowner, g.nspowner]), 'owner', NULL, NULL FROM guarded_function AS g
    UNION
    -- The owner of a table can delete the rules in it, or disable the triggers that enforce them.
    SELECT 'approve', r.relowner, 'owner', NULL, NULL FROM relation AS r WHERE r.schema = 'whizbang_operator'
    UNION
    SELECT g.ability, r.oid, 'grant', NULL, NULL
    FROM guarded_table AS g JOIN pg_roles AS r ON r.rolname = 'pg_write_all_data'
    UNION
    SELECT g.ability, r.oid, 'superuser', NULL, NULL
    FROM (SELECT ability FROM guarded_table UNION SELECT ability FROM guarded_function) AS g
    JOIN pg_roles AS r ON r.rolsuper
), membership (roleid, member) AS MATERIALIZED (
    -- A member that inherits nothing can still use SET ROLE, unless that is turned off too (PostgreSQL 16).
    SELECT m.roleid, m.member
    FROM pg_auth_members AS m
    WHERE NOT to_jsonb(m) @> '{"inherit_option": false, "set_option": false}'
    UNION ALL
    -- The database's owner is an implicit member of pg_database_owner.
    SELECT r.oid, d.datdba
    FROM pg_roles AS r JOIN pg_database AS d ON d.datname = current_database()
    WHERE r.rolname = 'pg_database_owner'
), holder (grantee, member) AS (
    -- PUBLIC is grantee 0.
    SELECT s.grantee, s.grantee FROM source AS s
    UNION
    SELECT h.grantee, m.member FROM holder AS h JOIN membership AS m ON m.roleid = h.member
)
