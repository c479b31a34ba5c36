-- The other schema whose queues and dead letters the service's functions work on, as after ALTER SCHEMA .. RENAME. A
-- function names its schema in its search path or in its text. Services may share dead letters through public, but never
-- an outbox. Only the library's functions count, because a user's own may write anywhere.
SELECT quote_ident(owner.name) AS name
FROM pg_proc AS p
CROSS JOIN LATERAL (
    SELECT array_agg(btrim(entry, ' "')) AS schemas
    FROM unnest(p.proconfig) AS setting,
         unnest(string_to_array(substring(setting FROM '^search_path=(.*)'), ',')) AS entry
    WHERE btrim(entry, ' "') NOT IN ('', '$' || 'user', 'pg_catalog', 'pg_temp')
) AS path
CROSS JOIN LATERAL (
    SELECT coalesce(btrim(substring(p.prosrc FROM '("[^"]+"|[[:alnum:]_]+)[.]wh_outbox[^_]'), '"'), path.schemas[1])
) AS owner (name)
WHERE p.proname = ANY ($names)
  AND p.pronamespace = (SELECT n.oid FROM pg_namespace AS n WHERE n.nspname = $service::text)
  AND owner.name <> $service::text AND $service::text <> ALL (coalesce(path.schemas, '{}'))
ORDER BY owner.name = 'public', owner.name
LIMIT 1
