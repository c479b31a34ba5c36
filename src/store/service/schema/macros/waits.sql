-- Macros that say what a work row waits for, and since when. They follow domain/row_wait.rs.

-- How a row is postponed, as far as the row itself shows, or null if it isn't.
wait_kind_of($row) :=
    CASE
        WHEN NOT has_own_wait($row) OR $row.coalesce_group IS NOT NULL THEN NULL
        WHEN is_parked($row) THEN 'parked'
        WHEN is_backing_off($row) THEN 'backing-off'
        WHEN $row.source_table = 'wh_outbox' AND NOT has_failed($row) THEN 'scheduled'
        ELSE 'rescheduled'
    END;

is_backing_off($row) := has_failed($row) AND has_retry_wait($row);

-- Whether the service has put a row into a back-off after more tries than expected, so that it may never stop. A time
-- that an operator has set proves nothing. Only the few rows that pass the other conditions are looked up.
is_retried_past_limit($row, $message_id, $tries, $last_try) :=
    $tries > $last_try::bigint AND CASE WHEN is_backing_off($row) THEN NOT EXISTS (
        SELECT FROM readable_items AS item
        WHERE item.message_id = $message_id AND item.result = 'done' AND keeps_schedule($row.scheduled_for, wait_end_of(item))
        OFFSET 0
    ) ELSE false END;

-- Picks a table's value from an array in the order of `WorkTable::ALL`.
value_for_table($values, $table_name) :=
    ($values::int[])[array_position(ARRAY['wh_outbox', 'wh_inbox', 'wh_perspective_events'], $table_name::text)];

-- Whether a row has failed repeatedly, and the service seems to be retrying it. Rust decides since when.
may_keep_failing($row) :=
    has_failed($row) AND $row.tries >= repeated_failure()
    AND $row.scheduled_for BETWEEN now() - late_after() AND now() + max_retry_wait();

-- The schedule of a row that is set aside until this time. It is less than a second earlier (domain/claim_window.rs).
aside_schedule($time) :=
    date_trunc('second', $time - aside_micros() * interval '1 microsecond') + aside_micros() * interval '1 microsecond';

-- Since when a row that is due has waited, as far as the row itself shows. Its backoff, park or schedule was no delay,
-- but the time for which it was set aside was.
due_since($row) :=
    CASE WHEN $row.scheduled_for <= now() AND NOT has_aside_mark($row) AND $row.scheduled_for <> aside_schedule($row.scheduled_for)
         THEN greatest($row.created_at, $row.scheduled_for)
         ELSE $row.created_at
    END;

-- The same, or null if the row waits for a time of its own.
waiting_since($row) := CASE WHEN NOT has_own_wait($row) THEN due_since($row) END;

-- When a message was last replayed or unparked, or null.
returned_at($message_id) :=
    SELECT max(change.at) FROM releases AS change WHERE change.message_id = $message_id AND returns_messages(change);

-- When a change last let the messages of a stream run, or null. A message without a stream goes by its own id.
freed_at($id) := SELECT max(change.at) FROM releases AS change WHERE change.stream_id = $id OR change.message_id = $id;

-- Whether a row that seems to be due since `$since` is late. A healthy service holds old rows for a moment after an
-- operator has let them run.
is_late($since, $message_id, $stream_or_own_id, $attempts) :=
    $since < now() - late_after()
    AND (CASE WHEN $attempts > 1 THEN returned_at($message_id) ELSE freed_at($stream_or_own_id) END
         >= now() - late_after()) IS NOT TRUE;
