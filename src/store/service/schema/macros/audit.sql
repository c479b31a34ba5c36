-- Macros for the operations and items of the audit log.

is_repair($operation) := $operation.action IN ('compensate', 'complete', 'reconcile');

is_undo_of($undo, $operation_id) := $undo.action = 'undo' AND $undo.parameters ->> 'operation' = $operation_id::text;

-- A row for each undo of an item. An undo records the item with ordinal n under the ordinal -1 - n.
undos_of($operation_id, $item) :=
    SELECT FROM whizbang_operator.operations AS undo
    JOIN whizbang_operator.items AS undone
        ON undone.operation_id = undo.operation_id AND undone.ordinal = -1 - $item.ordinal
    WHERE is_undo_of(undo, $operation_id) AND undone.result = 'done';

-- For the items of many operations. `EXISTS undos_of(..)` is faster for those of one.
was_undone($item) := (SELECT true FROM undos_of($item.operation_id, $item) AS found LIMIT 1) IS NOT NULL;

-- One item. The OFFSET makes the planner look it up by its key, instead of reading all items of the operation.
item_at($operation_id, $ordinal) :=
    SELECT * FROM whizbang_operator.items AS recorded
    WHERE recorded.operation_id = $operation_id AND recorded.ordinal = $ordinal
    OFFSET 0;

-- Whether the item's row images have not been pruned or erased.
has_images($item) := $item.before IS NOT NULL OR jsonb_typeof($item.after) <> 'null';

-- The id of the row that the change left. An edit gives the message a new one.
row_id_of($item) := coalesce(($item.after ->> 'message_id')::uuid, $item.message_id);

-- Whether the change asked the service to requeue the message.
was_handed_over($item) := coalesce(($item.after ->> 'handed_over')::boolean, false);

-- The schedule that the change gave to the row.
schedule_after($item) := ($item.after ->> 'scheduled_for')::timestamptz;

-- The service's name for a work table that the audit log names.
wh_table_name($name) := CASE $name WHEN 'perspective' THEN 'wh_perspective_events' ELSE 'wh_' || $name END;

-- Whether an operation sets a row's schedule or moves the row, which ends an earlier park.
can_end_park($operation) := $operation.action IN ('park', 'unpark', 'retry', 'promote', 'replay');

-- Whether a try of a repair has had an effect, or may have.
may_have_effect($repair) := $repair.state <> 'refused' AND ($repair.state <> 'started' OR $repair.outside);

-- Whether this session's actor started the operation. Requesters can claim any name, so their changes count only for
-- their own role.
was_started_by($operation, $actor, $is_requester) :=
    $operation.actor = $actor
    AND ($operation.database_role = session_user OR NOT $is_requester AND $operation.selection ->> 'runner' IS NULL);

-- How pg_locks shows one key of an advisory lock that was taken with hashtext(name).
lock_key_of($name) := hashtext($name)::bigint & 4294967295;

-- Whether a session holds or awaits the lock of LOCK_SHARED in bulk/mod.rs.
has_running_chunk($operation) :=
    EXISTS (
        SELECT FROM pg_locks AS l
        WHERE l.locktype = 'advisory' AND l.objsubid = 2
          AND l.classid::bigint = lock_key_of('whizbang_operator.operation')
          AND l.objid::bigint = lock_key_of($operation.operation_id::text)
    );
