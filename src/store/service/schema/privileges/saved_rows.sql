-- Compares the roles that have a grant on the audit log's items with what they may read of the services. It reads only
-- the catalog. A role seems to make backups if it can read the sequences of a service, which whizbang never asks for,
-- and can't write to its outbox.
WITH grantee AS (
    SELECT entry.grantee AS oid, bool_or(c.relname = 'all_items') AS has_grant
    FROM pg_class AS c CROSS JOIN LATERAL aclexplode(c.relacl) AS entry
    WHERE c.relnamespace = to_regnamespace('whizbang_operator') AND c.relname IN ('items', 'all_items')
      AND entry.privilege_type = 'SELECT' AND entry.grantee NOT IN (0, c.relowner)
    GROUP BY entry.grantee
), service AS (
    SELECT outbox.oid AS outbox, outbox.relnamespace AS schema
    FROM pg_class AS outbox JOIN pg_class AS instances USING (relnamespace)
    WHERE outbox.relname = 'wh_outbox' AND instances.relname = 'wh_service_instances'
)
SELECT r.oid::regrole::text AS role, r.has_grant AS reads_all_items
FROM grantee AS r
JOIN pg_class AS items ON items.relnamespace = to_regnamespace('whizbang_operator') AND items.relname = 'all_items'
CROSS JOIN LATERAL (
    SELECT EXISTS (
        SELECT FROM service JOIN pg_class AS c ON c.relnamespace = service.schema AND c.relkind = 'S'
        WHERE has_table_privilege(r.oid, c.oid, 'SELECT') AND NOT has_table_privilege(r.oid, service.outbox, 'INSERT'))
) AS purpose (is_backup)
WHERE CASE
    WHEN purpose.is_backup THEN NOT has_table_privilege(r.oid, items.oid, 'SELECT')
    ELSE r.has_grant AND EXISTS (SELECT FROM service WHERE NOT has_table_privilege(r.oid, service.outbox, 'SELECT'))
END
ORDER BY role
