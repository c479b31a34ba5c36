-- Counts an operation's items by result and code. The operation's row has the number of done items, and an index covers
-- the other items. Items that a replay handed to the service are stored as done but reported as pending.
WITH handed_over AS (
    SELECT i.code, count(*) AS count, (array_agg(i.message ORDER BY i.ordinal))[1] AS message,
           min(i.message) = max(i.message) AS is_shared
    FROM whizbang_operator.operations AS o
    JOIN whizbang_operator.items AS i ON i.operation_id = o.operation_id AND i.result = 'done' AND i.code = 'handed-over'
    WHERE o.operation_id = $operation AND o.action = 'replay'
    GROUP BY i.code
), done AS (
    SELECT o.done - coalesce((SELECT h.count FROM handed_over AS h), 0) AS count
    FROM whizbang_operator.operations AS o
    WHERE o.operation_id = $operation
)
SELECT 'done' AS result, NULL AS code, done.count, (
           SELECT i.message
           FROM whizbang_operator.items AS i
           WHERE i.operation_id = $operation AND i.result = 'done' AND i.code IS DISTINCT FROM 'handed-over'
           ORDER BY i.ordinal
           LIMIT 1
       ) AS message, done.count = 1 AS is_shared
FROM done
WHERE done.count > 0
UNION ALL
SELECT 'pending', h.code, h.count, h.message, h.is_shared IS TRUE FROM handed_over AS h
UNION ALL
SELECT i.result, i.code, count(*), (array_agg(i.message ORDER BY i.ordinal))[1], min(i.message) IS NOT DISTINCT FROM max(i.message)
FROM whizbang_operator.items AS i
WHERE i.operation_id = $operation AND i.result <> 'done'
GROUP BY i.result, i.code
UNION ALL
SELECT 'pending', NULL, count(*), NULL, true
FROM whizbang_operator.members AS m
WHERE m.operation_id = $operation
HAVING count(*) > 0
ORDER BY 1, 3 DESC, 2
