-- Lists the service's functions with these names and the arguments of each overload. If the service shares public (era
-- B), overloads there are included, because an unqualified call finds them too.
SELECT p.proname::text AS name,
       array_agg(DISTINCT pg_get_function_identity_arguments(p.oid)) AS overloads
FROM pg_proc AS p
JOIN pg_namespace AS n ON n.oid = p.pronamespace
WHERE p.proname = ANY ($names) AND (n.nspname = $service OR (n.nspname = 'public' AND $shares_public))
GROUP BY p.proname
ORDER BY p.proname
