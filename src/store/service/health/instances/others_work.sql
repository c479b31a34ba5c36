-- Checks whether another program has recently used this server. All databases count, because they share its processors.
-- A session that this role cannot inspect shows only its name, and counts as active. The server's own workers have no
-- user.
SELECT count(*) > 0 AS others_work
FROM pg_stat_get_activity(NULL) AS a
WHERE a.application_name NOT LIKE 'whizbang-cli%'
  AND a.usesysid IS NOT NULL
  AND coalesce(a.backend_type, 'client backend') = 'client backend'
  AND (a.state LIKE 'idle%' AND a.state_change < clock_timestamp() - $period_millis * interval '1 ms') IS NOT TRUE
