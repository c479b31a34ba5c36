-- Follows sources.sql. Lists the sources from which the session's role can write to the service's tables.
SELECT s.basis,
       CASE WHEN s.grantee = 0 THEN 'PUBLIC' WHEN s.grantee <> me.oid THEN pg_get_userbyid(s.grantee)::text END AS through,
       array_remove(array_agg(DISTINCT s.privilege), NULL) AS privileges,
       array_remove(array_agg(DISTINCT s.table_name), NULL) AS tables
FROM source AS s
JOIN pg_roles AS me ON me.rolname = session_user
WHERE s.ability = 'write'
  AND (s.grantee = 0 OR s.grantee IN (SELECT h.grantee FROM holder AS h WHERE h.member = me.oid))
GROUP BY 1, 2
ORDER BY array_position('{superuser,owner,grant}'::text[], s.basis), 2 NULLS FIRST
