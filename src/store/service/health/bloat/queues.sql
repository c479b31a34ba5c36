-- The queues that have many more dead rows than live ones.
--
-- The statistics don't say why, or since when. But if there are far more dead rows than changes since the last analysis,
-- most of them are older than that, and the vacuum that precedes an analysis has left them.
SELECT s.relname::text AS name, s.n_live_tup AS live_count, s.n_dead_tup AS dead_count,
       coalesce(s.last_vacuum, s.last_autovacuum) IS NOT NULL AND s.n_dead_tup > 2 * s.n_mod_since_analyze
           AS has_survived_vacuum,
       greatest(s.last_vacuum, s.last_autovacuum) AS vacuumed_at
FROM pg_stat_user_tables AS s
WHERE s.schemaname = $service AND s.relname IN ('wh_outbox', 'wh_inbox', 'wh_inbox_state', 'wh_perspective_events')
  AND s.n_dead_tup >= $min_dead_rows::bigint AND s.n_dead_tup > s.n_live_tup
ORDER BY s.n_dead_tup DESC
