-- Macros for the rows of the outbox, the inbox and the projections, and for the instances that claim them (facts §4).

-- The bits of a work row's and a cursor's `status` (facts §1.5, §2).
failed_bit() := 32768;
published_bit() := 4;
rewind_bit() := 32;

-- No index tests the bit, but idx_outbox_status_created_at serves the comparison in every era. With `<> 0`, the planner
-- estimates the rows by the comparison alone.
has_failed($row) := $row.status >= failed_bit() AND (own_status($row) & failed_bit()) <> 0;

-- `processed_at IS NULL` in a form that no partial index matches. With the statistics of a drained queue, those indexes
-- look empty, and the planner would read one of them whole instead of using the key.
is_unprocessed($row) := ($row.processed_at IS NULL) IS NOT FALSE;

-- The `inbox_rows` with these ids. Each looks up its own state, because a join compares it with all rows of a queue that
-- looks drained.
inbox_rows_by_id($ids) :=
    SELECT w.*
    FROM (SELECT DISTINCT unnest($ids::uuid[])) AS asked (id)
    CROSS JOIN LATERAL (SELECT * FROM inbox_rows AS w WHERE w.message_id = asked.id OFFSET 0) AS w;

-- The id itself if its message has left the inbox to wait for a lock, and otherwise null.
lock_waiter_of($message_id) :=
    SELECT waiter.parked_message_id FROM lock_waiters AS waiter WHERE waiter.parked_message_id = $message_id;

is_due($row) := $row.scheduled_for IS NULL OR $row.scheduled_for <= now();

-- The type of a row of `passing` without its version, or the name of its projection.
queued_type_of($row) := coalesce(unversioned_type($row.message_type), $row.perspective_name, '');
-- Whether it was set aside (domain/claim_window.rs), and hasn't been claimed since.
has_aside_mark($row) :=
    ($row.instance_id IS NULL AND $row.lease_expiry IN (aside_mark(), wave_mark($row.scheduled_for))
     OR $row.instance_id = aside_hold_instance()) IS TRUE;

-- Whether it was set aside as a later wave of a replay (domain/replay/waves.rs).
is_in_wave($row) := ($row.instance_id IS NULL AND $row.lease_expiry = wave_mark($row.scheduled_for)) IS TRUE;

wave_mark($schedule) := $schedule - wave_mark_offset();

is_set_aside($row) := is_postponed($row) AND has_aside_mark($row);

-- Whether it is postponed, and not merely set aside behind a row that is.
has_own_wait($row) := is_postponed($row) AND NOT has_aside_mark($row);

-- Whether it is parked without an end. This is null for a row without a schedule.
is_parked($row) := $row.scheduled_for >= endless_from() AND NOT has_aside_mark($row);

is_postponed($row) := coalesce($row.scheduled_for > now(), false);

-- Whether a row stays scheduled for longer than a change's transaction usually lasts.
is_scheduled_ahead($row) := ($row.scheduled_for > now() + interval '5 seconds') IS TRUE;

-- Whether it waits for longer than one of the service's retries can.
has_long_wait($row) := ($row.scheduled_for > now() + max_retry_delay()) IS TRUE;

-- Whether it is postponed no further than by one of the service's retries.
has_retry_wait($row) :=
    $row.scheduled_for > now() AND $row.scheduled_for <= now() + max_retry_wait() AND NOT has_aside_mark($row);

is_unleased($row) := $row.instance_id IS NULL OR $row.lease_expiry < now();

is_leased($row) := $row.instance_id IS NOT NULL AND coalesce($row.lease_expiry >= now(), true);

is_leased_forever($row) := $row.instance_id IS NOT NULL AND $row.lease_expiry IS NULL;

-- Only a lease that has an end blocks the later items of a projection.
has_timed_lease($item) := $item.instance_id IS NOT NULL AND coalesce($item.lease_expiry > now(), false);

-- Whether its lease is that of a change which holds its stream, or was killed while it did.
has_hold_lease($row) := ($row.instance_id IN (hold_instance(), aside_hold_instance())) IS TRUE;

is_free_of_workers($row) := is_unleased($row) IS TRUE OR has_hold_lease($row);

-- Whether a row's own state lets a worker claim it during a change's transaction.
could_be_claimed($row) := is_unprocessed($row) AND NOT is_scheduled_ahead($row) AND is_free_of_workers($row);

-- Whether a row would lose no more than a back-off by being set aside.
can_be_set_aside($row) := could_be_claimed($row) OR is_unprocessed($row) AND is_backing_off($row) AND is_free_of_workers($row);

-- Whether a row differs in this column from its earlier `$image` only because it was set aside, because its pause was
-- renewed, because of the form in which a park is stored, or because a change was killed while it held the row's stream.
is_incidental_change($row, $column, $image) :=
    $column IN ('instance_id', 'lease_expiry') AND (has_aside_mark($row) OR has_hold_lease($row))
    OR if_lends_failed_bit($column = 'status' AND $row.status # ($image ->> 'status')::int = failed_bit(), false) IS TRUE
    OR $column = 'scheduled_for' AND keeps_schedule($row.scheduled_for, ($image ->> 'scheduled_for')::timestamptz) IS TRUE
    OR $column = 'scheduled_for' AND coalesce(($image ->> 'scheduled_for')::timestamptz <= now(), true)
       AND (has_aside_mark($row) OR $row.scheduled_for IS NOT NULL AND NOT is_scheduled_ahead($row));

-- A row's image without the column that every handover between instances rewrites.
without_owner($image) := $image - 'intake_owner';

-- Whether an outbox row has a place in its stream. idx_outbox_stream_run covers these rows, and the grouped ones.
is_in_line($row) := $row.processed_at IS NULL AND $row.published_at IS NULL AND $row.coalesce_group IS NULL;

-- Whether the coalesce worker is late for an outbox row. Five minutes is its longest pause between two tries (facts
-- §1.1).
is_overdue_for_grouping($row) := coalesce($row.scheduled_for, $row.created_at) < now() - interval '5 minutes';

-- Whether the service may still postpone a received event or a projection item on purpose (facts §17.2).
is_idle_work($priority, $stored_at) :=
    ($priority >= min_idle_priority() AND $stored_at > now() - max_idle_wait()) IS TRUE;

-- One whose lease has run out is claimed at once.
is_idle_event($row) :=
    $row.is_event AND ($row.instance_id IS NULL OR is_leased($row)) AND is_idle_work($row.priority, $row.received_at);

-- Whether a projection item belongs to the sink for collective events, which has no cursor and no single event.
is_collective($item) := $item.perspective_name = '__collective__';

-- Whether an outbox or inbox row is the timer of a saga's watchdog (facts §1.15).
is_watchdog_tick($row) := strpos($row.message_type COLLATE "C", 'SagaCompletionWatchdogTickEvent') > 0;

is_active_schedule($schedule) := $schedule.status = 0;

is_cursor_locked($cursor) := $cursor.stream_lock_instance_id IS NOT NULL AND $cursor.stream_lock_expiry > now();

must_rewind($cursor) := ($cursor.status & rewind_bit()) = rewind_bit();

-- Unless the service clears it, the first time may be that of a rewind that finished long ago (facts §20.4).
rewind_requested_at($cursor) :=
    least(CASE WHEN clears_finished_rewinds() THEN $cursor.rewind_first_flagged_at END, $cursor.rewind_flagged_at);

is_rewind_overdue($cursor) := rewind_requested_at($cursor) < now() - interval '1 hour';

-- The application_name of an instance's sessions (facts §1.7).
session_name_of($instance) := left('whizbang-' || $instance, 63);

-- This calls the function behind pg_stat_activity, because the view has joins that we don't need.
is_connected($instance) :=
    EXISTS (SELECT FROM pg_stat_get_activity(NULL) AS session
            WHERE session.application_name = session_name_of($instance));

-- Whether a row of `instance_rows` has a heartbeat within its own window, a session or its lock.
shows_life($instance) :=
    $instance.last_heartbeat_at > now() - make_interval(secs => $instance.liveness_window_seconds)
    OR $instance.has_session OR $instance.has_lock;

-- Whether the service assigns work by its map of partitions.
uses_partition_map() :=
    EXISTS (SELECT FROM wh_settings AS s WHERE s.setting_key = 'partition_ownership_mode' AND s.setting_value = 'map');

-- Whether a work table is too large to scan by default.
is_large_work_table($name) := pg_relation_size($name) > 2000 * current_setting('block_size')::bigint;

-- Whether a table of receptor or schedule runs is small enough to search without an index.
is_searchable_log($name) := pg_relation_size($name) <= 64 * 1024 * 1024;

-- The columns of a `WorkRow`, for each work table.
outbox_columns($row) :=
    'wh_outbox' AS source_table, $row.message_id, $row.stream_id, $row.message_type::text, $row.destination::text,
    NULL::text AS handler_name, NULL::text AS perspective_name, NULL::uuid AS event_id, NULL::int AS failures,
    $row.created_at, $row.coalesce_group, schedule_metadata($row.metadata) AS schedule,
    false AS state_missing, false AS is_unstored, NULL::text AS line, NULL::text AS awaited_lock,
    message_lets_pass($row) AS lets_pass, work_state_columns($row);

inbox_columns($row) :=
    'wh_inbox' AS source_table, $row.message_id, $row.stream_id, $row.message_type::text, NULL::text AS destination,
    $row.handler_name::text, NULL::text AS perspective_name, NULL::uuid AS event_id, NULL::int AS failures,
    $row.received_at AS created_at, NULL::text AS coalesce_group, schedule_metadata($row.metadata) AS schedule,
    $row.state_missing, $row.is_unstored, inbox_line_of($row) AS line, NULL::text AS awaited_lock,
    inbox_row_lets_pass($row) AS lets_pass, work_state_columns($row);

-- A message of `lock_waiters` stands for an inbox row that has been due since it began to wait.
lock_waiter_columns($row) :=
    'wh_inbox' AS source_table, $row.parked_message_id AS message_id, $row.stream_id,
    $row.parked_message ->> 'message_type' AS message_type, NULL::text AS destination,
    $row.parked_message #>> '{inbox_row,handler_name}' AS handler_name, NULL::text AS perspective_name,
    NULL::uuid AS event_id, NULL::int AS failures, $row.requested_at AS created_at, NULL::text AS coalesce_group,
    NULL::jsonb AS schedule, false AS state_missing, false AS is_unstored, 'lock' AS line,
    concat_ws('/', $row.lock_name, nullif($row.lock_key, '')) AS awaited_lock, false AS lets_pass, 1 AS status,
    coalesce(try_int($row.parked_message #>> '{inbox_state,attempts}'), 0) AS attempts, NULL::text AS error,
    NULL::int AS failure_reason, NULL::uuid AS instance_id, NULL::timestamptz AS lease_expiry,
    NULL::timestamptz AS scheduled_for, NULL::timestamptz AS processed_at, NULL::int AS partition_number;

projection_item_columns($row) :=
    'wh_perspective_events' AS source_table, $row.event_work_id AS message_id, $row.stream_id,
    NULL::text AS message_type, NULL::text AS destination, NULL::text AS handler_name, $row.perspective_name::text,
    $row.event_id, $row.failures, $row.created_at, NULL::text AS coalesce_group, NULL::jsonb AS schedule,
    false AS state_missing, false AS is_unstored, NULL::text AS line, NULL::text AS awaited_lock,
    item_lets_pass($row) AS lets_pass, work_state_columns($row);

work_state_columns($row) :=
    own_status($row) AS status, $row.attempts, error_start($row.error) AS error, $row.failure_reason, $row.instance_id,
    $row.lease_expiry, own_time($row.scheduled_for) AS scheduled_for, $row.processed_at, $row.partition_number;

-- The stored columns that the macros for a row's state read.
queue_state_columns($row) :=
    $row.status, $row.error, $row.failure_reason, $row.instance_id, $row.lease_expiry, $row.scheduled_for, $row.processed_at;

-- The columns of `RowTraces` that all work tables have. The row may be missing, in which case its id is null.
outcome_row_columns($row, $id) :=
    $id IS NOT NULL AS exists, $id IS NOT NULL AND $row.processed_at IS NULL AS waits,
    is_parked($row) IS TRUE AS is_parked, has_failed($row) IS TRUE AS has_failed, $row.attempts,
    is_leased($row) IS TRUE AS is_leased,
    error_start($row.error) AS error, CASE WHEN $row.scheduled_for > now() THEN own_time($row.scheduled_for) END AS due_at;

-- The version that `migrate run --stand-alone` wrote. It is null if a service created the schema, or has migrated it since.
stand_alone_mark() :=
    SELECT v.library_version::text FROM wh_schema_versions AS v
    WHERE v.library_version LIKE 'stand-alone%' AND NOT EXISTS (SELECT FROM wh_schema_migrations)
    ORDER BY v.id DESC
    LIMIT 1;

-- Whether an error shows that RabbitMQ rejects publishes (facts §18.9). The plain search spares most errors the regular
-- expression.
shows_lasting_rejection($error) :=
    CASE WHEN strpos($error COLLATE "C", 'classId=60') > 0 THEN $error COLLATE "default" ~ lasting_rejection() END IS TRUE;

-- Whether it has such an error, and isn't parked.
is_rejected_by_broker($row) := shows_lasting_rejection($row.error) AND NOT has_long_wait($row);
