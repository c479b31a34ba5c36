-- Whether a client that is not of this program has done anything on this server lately, on whatever database: all share its
-- processors. Of a session that this role may not look into only the name is known, so that it counts as one that has. The
-- server's own workers have no user.
-- $1 for so many milliseconds
SELECT count(*) > 0 AS others_work
FROM pg_stat_get_activity(NULL) AS a
WHERE a.application_name NOT LIKE 'whizbang-cli%'
  AND a.usesysid IS NOT NULL
  AND coalesce(a.backend_type, 'client backend') = 'client backend'
  AND (a.state LIKE 'idle%' AND a.state_change < clock_timestamp() - $1 * interval '1 ms') IS NOT TRUE
