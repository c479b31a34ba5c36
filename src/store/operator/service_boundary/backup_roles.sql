-- Lists the login roles that can read all data, but can't bypass row-level security on the audit log's items. It reads
-- only the catalog, which needs no privilege.
SELECT r.rolname::text
FROM pg_roles AS r, pg_class AS items
JOIN pg_namespace AS n ON n.oid = items.relnamespace
WHERE n.nspname = 'whizbang_operator' AND items.relname = 'items'
  AND r.rolcanlogin AND pg_has_role(r.oid, 'pg_read_all_data', 'USAGE')
  AND NOT (r.rolsuper OR r.rolbypassrls OR pg_has_role(r.oid, items.relowner, 'USAGE'))
ORDER BY r.rolname
