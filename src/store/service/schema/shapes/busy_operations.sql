-- The open repairs and runbooks whose lock a session holds. `lock_saga` in sagas/repair and `runbook` build the same
-- names.
SELECT o.operation_id
FROM whizbang_operator.operations AS o
WHERE o.settled_at IS NULL AND (is_repair(o) OR o.action = 'runbook') AND EXISTS (
    SELECT FROM pg_locks AS l
    JOIN pg_database AS d ON d.oid = l.database AND d.datname = current_database()
    WHERE l.locktype = 'advisory' AND l.objsubid = 2 AND l.granted
      AND l.classid::bigint = lock_key_of('whizbang-cli')
      AND l.objid::bigint = lock_key_of(CASE o.action
          WHEN 'runbook' THEN 'runbook:' || (o.selection ->> 'runbook')
          ELSE concat_ws(' ', 'repair', o.service, o.parameters ->> 'saga', o.parameters ->> 'saga_id')
      END)
)
