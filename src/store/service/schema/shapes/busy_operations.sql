-- The open repairs and runbooks whose lock a session holds. `lock_saga` in sagas/repair and `runbook` build the same
-- names.
SELECT o.operation_id
FROM whizbang_operator.operations AS o
WHERE o.settled_at IS NULL AND (is_repair(o) OR o.action = 'runbook') AND is_named_lock_held(CASE o.action
    WHEN 'runbook' THEN 'runbook:' || (o.selection ->> 'runbook')
    ELSE concat_ws(' ', 'repair', o.service, o.parameters ->> 'saga', o.parameters ->> 'saga_id')
END)
