-- The open repair operations whose saga a session has locked. `lock_saga` in sagas/repair builds the same name.
SELECT o.operation_id
FROM whizbang_operator.operations AS o
WHERE o.settled_at IS NULL AND o.action IN ('compensate', 'complete', 'reconcile') AND EXISTS (
    SELECT FROM pg_locks AS l
    JOIN pg_database AS d ON d.oid = l.database AND d.datname = current_database()
    WHERE l.locktype = 'advisory' AND l.objsubid = 2 AND l.granted
      AND l.classid::bigint = hashtext('whizbang-cli')::bigint & 4294967295
      AND l.objid::bigint = hashtext(concat_ws(' ', 'repair', o.service, o.parameters ->> 'saga', o.parameters ->> 'saga_id'))::bigint & 4294967295
)
