-- Gives every stored alert history the one format that whizbang reads, so that no posted problem is posted again.
--
-- An entry whose causes are null takes those of its next run as posted. That suits the entries without `tracks_types`,
-- whose causes lack the types of the failing messages.

UPDATE notifications AS n
SET posted = jsonb_set(n.posted, '{tracked}', coalesce((
    SELECT jsonb_object_agg(entry.key, CASE WHEN entry.value -> 'tracks_types' = 'true' THEN entry.value - 'tracks_types'
                                            ELSE entry.value - 'tracks_types' || '{"causes": null}' END)
    FROM jsonb_each(n.posted -> 'tracked') AS entry
    WHERE jsonb_typeof(entry.value) = 'object'
), '{}'))
WHERE jsonb_typeof(n.posted -> 'tracked') = 'object';

-- `problems` maps a key to its state and count, and `acknowledged` lists keys. Both count as seen now.
WITH converted AS (
    SELECT n.role, n.job, n.posted - '{problems, acknowledged, causes}'::text[] || jsonb_build_object('tracked', (
        SELECT coalesce(jsonb_object_agg(entry.key, jsonb_build_object(
            'status', entry.status, 'headline', entry.key, 'first_seen', seen.at, 'last_seen', seen.at,
            'last_near_peak', seen.at, 'causes', NULL,
            'peak', jsonb_build_object('state', entry.peak -> 0, 'count', entry.peak -> 1)
        ) ORDER BY entry.status DESC), '{}')
        FROM (
            SELECT problem.key, 'posted' AS status, problem.value AS peak FROM jsonb_each(n.posted -> 'problems') AS problem
            UNION ALL
            SELECT key, 'acknowledged', '["ok", 0]' FROM jsonb_array_elements_text(n.posted -> 'acknowledged') AS key
        ) AS entry
        CROSS JOIN (SELECT extract(epoch FROM now())::bigint) AS seen (at)
    )) AS posted
    FROM notifications AS n
    WHERE jsonb_typeof(n.posted -> 'problems') = 'object' AND coalesce(jsonb_typeof(n.posted -> 'acknowledged'), 'array') = 'array'
)
UPDATE notifications AS n SET posted = converted.posted
FROM converted
-- A history that would outgrow the column costs one more post instead of failing the migration.
WHERE n.role = converted.role AND n.job = converted.job AND pg_column_size(converted.posted) <= 65536;
