-- The holds of a repair attempt that were not undone, newest first, each with the ids it was given.
-- $1 operation of the try
SELECT held.operation_id, held.action, array_agg(i.named::uuid ORDER BY i.ordinal) AS ids
FROM whizbang_operator.operations AS try
JOIN whizbang_operator.operations AS held ON held.started_at >= try.started_at AND held.parent_id = try.operation_id
JOIN whizbang_operator.items AS i ON i.operation_id = held.operation_id AND i.result = 'done'
WHERE try.operation_id = $1 AND held.action IN ('promote', 'park', 'hold') AND NOT EXISTS (
    SELECT FROM whizbang_operator.operations AS undo
    WHERE undo.started_at >= try.started_at AND undo.action = 'undo' AND undo.done > 0
      AND undo.parameters ->> 'operation' = held.operation_id::text
)
GROUP BY held.operation_id
ORDER BY held.started_at DESC
