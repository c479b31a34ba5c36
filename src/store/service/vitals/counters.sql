-- needs: wh_outbox
-- How many rows of each table were ever stored and taken away, as the server counts them: a look at its statistics and
-- at no row. They are behind by a second or so, and begin again where the statistics are reset.
-- $1 schema of the work tables  $2 schema of the dead letters
SELECT c.relname::text AS table_name,
       pg_stat_get_tuples_inserted(c.oid) AS stored, pg_stat_get_tuples_deleted(c.oid) AS taken
FROM pg_catalog.pg_class AS c
JOIN pg_catalog.pg_namespace AS n ON n.oid = c.relnamespace
WHERE (n.nspname = $1 AND c.relname = ANY ('{wh_outbox,wh_inbox,wh_perspective_events}'::name[]))
   OR (n.nspname = $2 AND c.relname = 'wh_dead_letters')
ORDER BY c.relname
