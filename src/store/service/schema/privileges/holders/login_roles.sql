-- Follows sources.sql. Lists each login role once for each ability, with its most powerful source.
SELECT DISTINCT ON (s.ability, r.rolname)
       s.ability, r.rolname::text AS role, s.basis,
       CASE WHEN h.grantee <> h.member THEN pg_get_userbyid(h.grantee)::text END AS through
FROM (SELECT DISTINCT ability, grantee, basis FROM source) AS s
JOIN holder AS h ON h.grantee = s.grantee
LEFT JOIN pg_roles AS r ON r.oid = h.member
WHERE CASE
    WHEN h.member = 0 THEN true
    WHEN NOT r.rolcanlogin THEN false
    -- A request is accepted only from a role that can read the service's tables.
    WHEN s.ability = 'request' THEN (
        SELECT has_table_privilege(h.grantee, o.oid, 'SELECT') OR has_table_privilege(h.member, o.oid, 'SELECT')
        FROM relation AS o WHERE o.schema = $service AND o.name = 'wh_outbox'
    )
    ELSE true
END
ORDER BY s.ability, r.rolname NULLS FIRST, array_position('{superuser,owner,grant}'::text[], s.basis), 4 NULLS FIRST
