-- The holds of a repair's operation that were not undone, newest first, each with the ids it was given. It takes over
-- those of earlier operations for the same repair that were interrupted before their effect.
SELECT held.operation_id, held.parent_id, held.action, array_agg(i.named::uuid ORDER BY i.ordinal) AS ids
FROM whizbang_operator.operations AS own
JOIN whizbang_operator.operations AS try
    ON try.operation_id = own.operation_id
    OR may_hold_messages(try) AND try.parameters -> 'repair_key' = own.parameters -> 'repair_key'
       AND try.started_at < own.started_at AND (try.skipped > 0 OR try.settled_at IS NULL)
       AND NOT EXISTS (SELECT FROM whizbang_operator.repairs AS r WHERE r.operation_id = try.operation_id)
JOIN whizbang_operator.operations AS held ON held.started_at >= try.started_at AND held.parent_id = try.operation_id
JOIN whizbang_operator.items AS i ON i.operation_id = held.operation_id AND i.result = 'done'
WHERE own.operation_id = $operation AND held.action IN ('promote', 'park', 'hold') AND NOT EXISTS (
    SELECT FROM whizbang_operator.operations AS undo
    WHERE undo.started_at >= try.started_at AND is_undo_of(undo, held.operation_id) AND undo.done > 0
)
GROUP BY held.operation_id
ORDER BY held.started_at DESC
