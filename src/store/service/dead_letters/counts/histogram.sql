-- Counts dead letters by the attribute in $group_by. There are only two keys, a number and a text, because each extra
-- key slows the grouping down.
SELECT CASE WHEN NOT $by_error THEN coalesce(g.number::text, g.word) END AS key, CASE
    WHEN $by_error THEN g.word END AS error,
       g.count, g.needs_decision, g.oldest, g.newest,
       count(*) OVER () AS groups, (sum(g.count) OVER ())::bigint AS total
FROM (
    SELECT k.number, k.word,
           count(*) AS count, count(*) FILTER (WHERE k.status = 'needs-decision') AS needs_decision,
           min(k.dead_lettered_at) AS oldest, max(k.dead_lettered_at) AS newest
    FROM (
        SELECT
            d.dead_lettered_at, status_of(d) AS status,
            CASE $group_by
                WHEN 'reason' THEN d.failure_reason
                WHEN 'age' THEN width_bucket(d.dead_lettered_at, $age_bounds::timestamptz[])
            END AS number,
            CASE $group_by
                WHEN 'type' THEN CASE
                    -- unversioned_type evaluates its argument twice, so most rows avoid sent_type_of.
                    WHEN is_wrapper_type(d.message_type) THEN unversioned_type(sent_type_of(d))
                    ELSE unversioned_type(d.message_type)
                END
                WHEN 'status' THEN status_of(d)
                WHEN 'generation' THEN d.generation
                WHEN 'stream' THEN sent_stream_of(d)::text
                WHEN 'error' THEN error_start(d.error_text)
            END AS word
        FROM passing AS d
    ) AS k
    GROUP BY k.number, k.word
) AS g
ORDER BY CASE WHEN $max_groups::bigint IS NOT NULL THEN g.count END DESC
LIMIT $max_groups
