-- Lists the other schemas that may know these messages, and what this role can read in each.
SELECT
    n.nspname::text AS schema,
    n.nspname = ANY ($other_services) AS service,
    coalesce(bool_or(c.relname = 'wh_dead_letters'), false) AS dead_letters,
    bool_or(c.relname = 'wh_dead_letters') IS NOT TRUE
        AND EXISTS (SELECT FROM pg_class AS t WHERE t.relnamespace = n.oid AND t.relname = 'wh_dead_letters') AS hides_dead_letters,
    count(*) FILTER (
        WHERE c.relname IN ('wh_service_instances', 'wh_message_deduplication', 'wh_event_store')
    ) = 3 AS traces
FROM pg_namespace AS n
LEFT JOIN pg_class AS c
    ON c.relnamespace = n.oid
   AND c.relkind IN ('r', 'p')
   AND c.relname IN ('wh_dead_letters', 'wh_service_instances', 'wh_message_deduplication', 'wh_event_store')
   AND has_schema_privilege(n.oid, 'USAGE')
   AND has_table_privilege(c.oid, 'SELECT')
WHERE n.nspname = ANY ($other_services) OR (n.nspname = 'public' AND $include_public)
GROUP BY n.oid, n.nspname
ORDER BY n.nspname
