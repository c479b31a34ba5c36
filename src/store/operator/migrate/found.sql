-- Checks whether our schema and its bookkeeping exist, and lists every Whizbang table of the database. It reads only
-- the catalog, which needs no privilege.
SELECT
    EXISTS (SELECT FROM pg_namespace WHERE nspname = 'whizbang_operator') AS schema_exists,
    EXISTS (
        SELECT FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = c.relnamespace
        WHERE n.nspname = 'whizbang_operator' AND c.relname = '_sqlx_migrations'
    ) AS bookkeeping_exists,
    (
        SELECT pg_get_userbyid(c.relowner)::text FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = c.relnamespace
        WHERE n.nspname = 'whizbang_operator' AND c.relname = '_sqlx_migrations' AND NOT pg_has_role(c.relowner, 'USAGE')
    ) AS other_owner,
    (
        SELECT min(pg_get_userbyid(c.relowner)::text) FROM pg_class AS c
        WHERE c.relname = 'wh_outbox' HAVING NOT bool_or(pg_has_role(c.relowner, 'MEMBER'))
    ) AS service_owner,
    ARRAY(
        SELECT format('%I.%I', n.nspname, c.relname)
        FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = c.relnamespace
        WHERE c.relname LIKE 'wh\_%' AND c.relkind IN ('r', 'p', 'f', 'v', 'm')
          AND n.nspname NOT LIKE 'pg\_%' AND n.nspname <> 'information_schema'
        ORDER BY n.nspname, c.relname
    ) AS whizbang_tables
