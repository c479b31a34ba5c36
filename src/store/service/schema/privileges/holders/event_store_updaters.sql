-- Lists the roles that were set up for whizbang's changes, and were also granted UPDATE on the event store. The
-- service's own role needs that privilege, and is left out because it can't record an operation.
WITH granted AS (
    SELECT n.nspname AS schema, c.relname AS name, entry.grantee, entry.privilege_type
    FROM pg_class AS c
    JOIN pg_namespace AS n ON n.oid = c.relnamespace
    CROSS JOIN LATERAL aclexplode(c.relacl) AS entry
    WHERE c.relname IN ('wh_event_store', 'wh_event_body', 'operations') AND entry.grantee NOT IN (0, c.relowner)
)
SELECT pg_get_userbyid(g.grantee)::text AS role,
       format('REVOKE UPDATE ON %s FROM %s', string_agg(DISTINCT format('%I.%I', g.schema, g.name), ', '),
              g.grantee::regrole) AS revoke_statement
FROM granted AS g
WHERE g.schema = $service AND g.name <> 'operations' AND g.privilege_type = 'UPDATE'
  AND g.grantee IN (
      SELECT grantee FROM granted WHERE schema = 'whizbang_operator' AND name = 'operations' AND privilege_type = 'INSERT')
GROUP BY g.grantee
ORDER BY role
