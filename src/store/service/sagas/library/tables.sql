-- The service's read models: the tables that have the usual prefix or are in the registry, and have the usual columns.
-- It reads only the catalog and the registry, so it locks none of them.
SELECT c.relname::text AS name, has_table_privilege(c.oid, 'SELECT') AS granted, row_security_active(c.oid) AS filtered
FROM pg_class AS c
WHERE c.relnamespace = to_regnamespace(quote_ident($service)) AND c.relkind IN ('r', 'p') AND NOT c.relispartition
  AND (starts_with(c.relname, 'wh_per_') OR c.relname::text COLLATE "C" IN (SELECT r.table_name FROM perspective_registry AS r))
  AND (SELECT count(*) FROM pg_attribute AS a
       WHERE a.attrelid = c.oid AND NOT a.attisdropped
         AND (a.attname, a.atttypid) IN (('id', 'uuid'::regtype), ('data', 'jsonb'::regtype),
                                         ('created_at', 'timestamptz'::regtype), ('updated_at', 'timestamptz'::regtype))) = 4
ORDER BY c.relname
