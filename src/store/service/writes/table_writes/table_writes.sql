-- The tables that this transaction has written, with partitions counted for their parent. Names are qualified unless
-- they are on the search path. It calls the functions behind pg_stat_xact_user_tables, because the view also joins all
-- indexes. There is always at least one row.
SELECT current_setting('track_counts')::boolean AS counting, written.name, written.rows
FROM (SELECT) AS one
LEFT JOIN (
    SELECT coalesce(pg_partition_root(t.oid), t.oid)::regclass::text AS name, sum(t.rows)::bigint AS rows
    FROM (
        SELECT c.oid, pg_stat_get_xact_tuples_inserted(c.oid) + pg_stat_get_xact_tuples_updated(c.oid)
                   + pg_stat_get_xact_tuples_deleted(c.oid) AS rows
        FROM pg_class AS c
        WHERE c.relkind = 'r' AND c.relpersistence <> 't' AND c.relnamespace <> 'pg_catalog'::regnamespace
          AND c.relnamespace IS DISTINCT FROM to_regnamespace('whizbang_operator')
    ) AS t
    WHERE t.rows > 0
    GROUP BY 1
) AS written ON true
