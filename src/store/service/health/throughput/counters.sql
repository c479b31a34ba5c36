-- Reads each table's cumulative inserts and deletes from the server's statistics, without touching rows. The counts lag
-- by about a second and restart when the statistics are reset.
SELECT c.relname::text AS table_name,
       pg_stat_get_tuples_inserted(c.oid) AS stored, pg_stat_get_tuples_deleted(c.oid) AS taken
FROM pg_catalog.pg_class AS c
JOIN pg_catalog.pg_namespace AS n ON n.oid = c.relnamespace
WHERE (n.nspname = $service AND c.relname = ANY ('{wh_outbox,wh_inbox,wh_perspective_events}'::name[]))
   OR (n.nspname = $dead_letter_schema AND c.relname = 'wh_dead_letters')
ORDER BY c.relname
