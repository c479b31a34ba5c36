-- The service's operating mode, unless it is normal. A mode from the configuration, or the isolation after a restore, shows
-- only in what the instances have announced.
SELECT m.mode AS name, m.actor, m.reason
FROM (
    SELECT 0 AS rank, s.mode, s.actor, s.reason FROM operating_state AS s WHERE (s.expires_at < now()) IS NOT TRUE
    UNION ALL
    SELECT 1, a.mode, last.actor, last.reason
    FROM announced_modes AS a
    LEFT JOIN (SELECT * FROM operating_history AS h ORDER BY h.id DESC LIMIT 1) AS last ON last.to_mode = a.mode
    WHERE a.instance_id = ANY ($live_instances)
) AS m
WHERE lower(m.mode) <> 'normal'
ORDER BY m.rank, m.mode
LIMIT 1
