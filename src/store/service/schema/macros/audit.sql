-- Macros for the operations and items of the audit log.

is_repair($operation) := $operation.action IN ('compensate', 'complete', 'reconcile');

-- Only a compensation holds a saga's messages, and `reconcile` can make one.
may_hold_messages($operation) := $operation.action IN ('compensate', 'reconcile');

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

-- An item's operation. The OFFSET makes the planner find the item first. With the statistics from before a large change,
-- it would otherwise read all items of that change for each message.
operation_of($item) :=
    SELECT * FROM readable_operations AS recorded WHERE recorded.operation_id = $item.operation_id OFFSET 0;

-- Whether it is the park that the screens suggest after a rejected publish.
is_park_of_rejected($operation) :=
    ($operation.action = 'park' AND $operation.selection -> 'filter'
        = jsonb_build_object('table', ARRAY['outbox'], 'error-matches', ARRAY[lasting_rejection()])) IS TRUE;

-- Whether it is the park, the promotion or the replay that `unpark --trial` has made.
is_step_of_trial($operation) := ($operation.selection -> 'trial' = 'true') IS TRUE;

-- Whether the item's row images have not been pruned or erased.
has_images($item) := $item.before IS NOT NULL OR jsonb_typeof($item.after) <> 'null';

-- The image of a row that is parked, without its body if an earlier item has that. Undo doesn't need the body,
-- and a prune keeps that item for as long as the message waits.
without_saved_body($image, $message_id, $table_name, $service_name) :=
    coalesce((
        SELECT $image - 'event_data' || jsonb_build_object('body_saved_by', earlier.operation_id)
        FROM whizbang_operator.items AS earlier
        JOIN whizbang_operator.operations AS saver ON saver.operation_id = earlier.operation_id
        WHERE earlier.message_id = $message_id AND earlier.source_table = $table_name AND saver.service = $service_name
          AND earlier.before -> 'event_data' = $image -> 'event_data'
        LIMIT 1
    ), $image);

-- What to record about an item. A chunk adds its time, because others can change the row before the operation ends.
dated_record($record, $chunk_number) :=
    CASE WHEN $chunk_number IS NOT NULL AND jsonb_typeof($record) = 'object'
         THEN $record || jsonb_build_object('changed_at', statement_timestamp())
         ELSE $record
    END;

-- When the change of an item was made. That is null for an unfinished operation of 0.11.0 or earlier.
change_time_of($operation, $item) := least(($item.after ->> 'changed_at')::timestamptz, $operation.settled_at);

-- The id of the row that the change left. An edit gives the message a new one.
row_id_of($item) := coalesce(($item.after ->> 'message_id')::uuid, $item.message_id);

-- Whether the change asked the service to requeue the message.
was_handed_over($item) := coalesce(($item.after ->> 'handed_over')::boolean, false);

-- Whether one of our replays had to do without a message's flags, so that its row says nothing about its type.
has_lost_flags($message_id) :=
    (SELECT true FROM recorded_items AS lossy WHERE lossy.message_id = $message_id AND lossy.after -> 'lost' ? 'flags' LIMIT 1) IS TRUE;

-- Whether a replay has requeued the message with the time that the application had set.
has_kept_schedule($item) := $item.result = 'done' AND $item.after ->> 'kept_schedule' IS NOT NULL;

-- The schedule that the change gave to the row.
schedule_after($item) := ($item.after ->> 'scheduled_for')::timestamptz;

-- Until when the change itself keeps the row waiting. Someone else's park may last longer.
wait_end_of($item) := coalesce($item.after ->> 'parked_until', $item.after ->> 'scheduled_for')::timestamptz;

-- Whether a row's schedule is still a recorded one, which renewals of a pause may have moved (circuit_breaker/renewal.rs).
keeps_schedule($schedule, $recorded) :=
    CASE WHEN $schedule > $recorded AND $schedule < $recorded + pause_memory()
         THEN mod((extract(epoch FROM $schedule - $recorded) * 1000000)::bigint, renewal_step_micros()) = 0
         ELSE timestamptz_smaller($schedule, endless_from()) = timestamptz_smaller($recorded, endless_from())
    END;

-- Whether an operation has put off its items with `--at`.
sets_retry_time($operation) :=
    ($operation.action IN ('retry', 'retry-by-service') AND $operation.parameters ->> 'at' IS NOT NULL) IS TRUE;

-- Whether a circuit breaker made this park.
is_pause($operation) := $operation.action = 'park' AND $operation.selection -> 'filter' ? 'failing-types';
-- The end of a park, or infinity if it has none or recorded it in another form.
park_end_of($park) :=
    CASE WHEN $park.parameters ->> 'until' LIKE '____-__-__T%' THEN ($park.parameters ->> 'until')::timestamptz ELSE 'infinity' END;

-- The service's name for a work table that the audit log names.
wh_table_name($name) := CASE $name WHEN 'perspective' THEN 'wh_perspective_events' ELSE 'wh_' || $name END;

-- Whether an operation sets a row's schedule or moves the row, which ends an earlier park.
can_end_park($operation) := $operation.action IN ('park', 'unpark', 'retry', 'promote', 'replay');

-- Whether an operation can return messages to their queues. They keep their time, but have only waited since then.
returns_messages($operation) := has_effect($operation, 'requeues', 'resumes', 'reverts');

-- Whether an operation can let old messages of its streams run.
frees_messages($operation) := returns_messages($operation) OR has_effect($operation, 'makes-due', 'frees-followers');

revives_dead_letters($operation) := has_effect($operation, 'requeues', 'hands-to-service');

-- Whether the change of an item may have let a message run, or let it run sooner. A compensation promotes the messages
-- that it holds, which is no such change.
lets_message_run($operation, $item) :=
    NOT has_effect($operation, 'frees-followers', 'postpones', 'nothing')
    OR has_effect($operation, 'postpones')
       AND (schedule_after($item) < ($item.after ->> 'scheduled_for_before')::timestamptz
            OR $operation.parameters -> 'until_deploy' = 'true'
               AND ($item.before ->> 'operator_disposition')::int = disposition_code('hold-indefinitely')) IS TRUE
    OR has_effect($operation, 'frees-followers') AND $item.after ? 'followers'
       AND (SELECT is_repair(parent) FROM recorded_operations AS parent WHERE parent.operation_id = $operation.parent_id) IS NOT TRUE;

-- Whether an attempt at a repair has had an effect, or may have.
may_have_effect($repair) := $repair.state <> 'refused' AND ($repair.state <> 'started' OR $repair.outside);

-- Whether this session's actor started the operation. People and jobs may share an account, and anyone can claim a
-- name, so the role must be the same too.
was_started_by($operation, $actor) := $operation.actor = $actor AND $operation.database_role = session_user;

-- How pg_locks shows one key of an advisory lock that was taken with hashtext(name).
lock_key_of($name) := hashtext($name)::bigint & 4294967295;

-- Whether a session holds a lock of postgres/named_lock.rs.
is_named_lock_held($name) :=
    EXISTS (
        SELECT FROM pg_locks AS l
        JOIN pg_database AS d ON d.oid = l.database AND d.datname = current_database()
        WHERE l.locktype = 'advisory' AND l.objsubid = 2 AND l.granted
          AND l.classid::bigint = lock_key_of('whizbang-cli') AND l.objid::bigint = lock_key_of($name)
    );

-- Whether a session holds or awaits the lock of LOCK_SHARED in bulk/mod.rs.
has_running_chunk($operation) :=
    EXISTS (
        SELECT FROM pg_locks AS l
        WHERE l.locktype = 'advisory' AND l.objsubid = 2
          AND l.classid::bigint = lock_key_of('whizbang_operator.operation')
          AND l.objid::bigint = lock_key_of($operation.operation_id::text)
    );

-- Whether a LIKE pattern matches someone who started the operation, or applied a part of its plan.
has_actor_like($operation, $pattern) :=
    $operation.actor LIKE $pattern OR $operation.os_user LIKE $pattern
    OR $operation.plan_digest IS NOT NULL AND (
        SELECT true FROM plan_applications AS a
        WHERE a.operation_id = $operation.operation_id AND (a.actor LIKE $pattern OR a.os_user LIKE $pattern)
        LIMIT 1
    );

-- The operations that have this id, or that involve a message, dead letter or stream with it. Each way has an index.
operations_involving($id) :=
    ARRAY(
        SELECT $id
        UNION SELECT i.operation_id FROM whizbang_operator.items AS i WHERE i.message_id = $id
        UNION SELECT i.operation_id FROM whizbang_operator.items AS i WHERE i.dead_letter_id = $id
        UNION SELECT i.operation_id FROM whizbang_operator.items AS i WHERE i.stream_id = $id
        UNION SELECT i.operation_id FROM whizbang_operator.items AS i WHERE i.named = $id::text AND i.message_id IS NULL
        UNION SELECT edit.operation_id FROM whizbang_operator.operations AS edit
              WHERE edit.action = 'edit' AND edit.parameters ->> 'message_id' = $id::text
        UNION SELECT look.operation_id FROM whizbang_operator.operations AS look
              WHERE look.action = 'look' AND look.selection -> 'ids' ? $id::text
    );

-- Whether it is a step of a runbook or a repair, and has ended without anything to report.
is_finished_step($operation) :=
    $operation.parent_id IS NOT NULL AND $operation.state = 'settled' AND $operation.failed = 0
    AND $operation.glass_broken_at IS NULL
    AND (SELECT parent.action = 'runbook' OR is_repair(parent) FROM whizbang_operator.operations AS parent
         WHERE parent.operation_id = $operation.parent_id) IS TRUE;

-- Whether it ran unattended, changed nothing and didn't fail. The log doesn't say whether a person was there, so a step
-- of another operation counts as unattended, and so does a filter with --yes, which is how jobs select.
is_idle_run($operation) :=
    $operation.action <> 'look'
    AND ($operation.state IN ('settled', 'refused') AND $operation.failed = 0 OR has_only_found_problems($operation))
    AND CASE
        -- The items of a runbook are its steps, so its changes are those of its children.
        WHEN $operation.action = 'runbook' THEN (
            SELECT true FROM whizbang_operator.operations AS child
            WHERE child.parent_id = $operation.operation_id AND child.done > 0
            LIMIT 1
        ) IS NULL
        ELSE $operation.done = 0 AND (
            $operation.parent_id IS NOT NULL
            OR $operation.matched = $operation.skipped AND $operation.selection ? 'filter' AND has_yes_flag($operation)
        )
    END;

-- A command line is recorded as it was typed, so the flag may also be -y, or share its dash as in -qy.
has_yes_flag($operation) :=
    '--yes' = ANY ($operation.argv) OR EXISTS (SELECT FROM unnest($operation.argv) AS word WHERE word ~ '^-[qv]*y');

-- The condition of operations_eventful_idx. All other operations are idle, except for runs whose steps changed
-- something.
is_eventful($operation) :=
    $operation.failed > 0 OR $operation.state NOT IN ('settled', 'refused')
    OR $operation.action <> 'runbook' AND ($operation.done > 0 OR $operation.parent_id IS NULL OR $operation.action = 'look');

-- Whether a runbook failed only because steps found something (exit code 12). They may do so on every run of a long
-- incident.
has_only_found_problems($operation) :=
    $operation.action = 'runbook' AND $operation.failed > 0 AND (
        SELECT bool_and(step.after -> 'exit_code' IS NOT DISTINCT FROM '12') FROM whizbang_operator.items AS step
        WHERE step.operation_id = $operation.operation_id AND step.result = 'failed'
    ) IS TRUE;

-- Whether a runner has neither stopped nor fallen silent.
is_runner_working($runner) := $runner.seen_at > now() - interval '10 seconds' AND $runner.expected_until > now();
