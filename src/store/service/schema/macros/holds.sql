-- Macros that say which rows hold the later ones of their stream, and how a park is stored (facts §4,
-- domain/release/hold.rs). No statement decides that by itself.

-- Whether the status has the bit, even if the row hasn't failed.
has_failed_bit($row) := ($row.status & failed_bit()) <> 0;

-- The status without a failed bit that a park has lent to the row. The service sets the bit only with an error, and
-- its notes about a wait are no errors.
own_status($row) :=
    if_lends_failed_bit(
        CASE WHEN $row.error IS NULL OR has_reason($row, 'awaiting-stream-head', 'awaiting-predecessor')
             THEN $row.status & ~failed_bit() ELSE $row.status END,
        $row.status
    );

holding_status($row, $lends_bit) := CASE WHEN $lends_bit THEN $row.status | failed_bit() ELSE $row.status END;

-- Nobody waits for a time from here on, so it stands for infinity.
endless_from() := timestamptz '9000-01-01 00:00+00';

own_time($time) := CASE WHEN $time >= endless_from() THEN 'infinity' ELSE $time END;

-- Whether later rows run without an outbox or inbox row, although it is postponed. This is never null.
message_lets_pass($row) :=
    if_only_failures_hold(
        is_postponed($row) AND NOT (
            has_failed_bit($row) AND $row.scheduled_for < 'infinity' AND $row.stream_id IS DISTINCT FROM nil_uuid()
        ),
        false
    );

-- An unstored event holds the later ones in any form.
inbox_row_lets_pass($row) := message_lets_pass($row) AND NOT $row.is_unstored;

item_lets_pass($item) :=
    if_only_failures_hold(
        $item.processed_at IS NOT NULL OR has_failed_bit($item) AND $item.scheduled_for IS NOT DISTINCT FROM 'infinity',
        false
    );

-- Whether an outbox row only waits for the time that the application chose, outside the order of its stream.
is_timer($row) :=
    if_only_failures_hold(has_own_wait($row) AND NOT has_failed_bit($row) AND $row.scheduled_for < endless_from(), false);

-- This is null for a row without a schedule, so that an index on that can serve it.
outbox_row_blocks($row) := $row.scheduled_for > now() AND NOT message_lets_pass($row);

inbox_row_blocks($row) :=
    (is_postponed($row) AND NOT inbox_row_lets_pass($row) OR is_leased_forever($row) AND $row.is_unstored)
    AND inbox_line_of($row) IS NOT NULL;

item_blocks($item) := (is_postponed($item) OR has_timed_lease($item)) AND NOT item_lets_pass($item);

-- The inbox rows of a stream wait for each other only within a line (`InboxLine`). This is null for a row in none.
inbox_line_of($row) :=
    if_only_failures_hold(
        CASE WHEN $row.stream_id <> nil_uuid() THEN CASE WHEN $row.is_event THEN 'events' ELSE 'commands' END END,
        CASE WHEN $row.is_unstored THEN 'events' END
    );

-- A row waits for the blocking rows of its stream, or its stream and projection, that have a lower place.
outbox_place($row) := if_claims_by_position(position_of($row), $row.created_at);

item_place($item) := if_claims_by_position(ROW(coalesce($item.stream_version, -1), $item.event_id), $item.event_id);

-- What orders items before their event ids do, or null.
item_position($item) := if_claims_by_position(coalesce($item.stream_version, -1), NULL)::bigint;

-- Whether an outbox row waits for another.
is_behind_blocker($row) :=
    (SELECT true FROM outbox_rows AS head
     WHERE head.stream_id = $row.stream_id AND outbox_row_blocks(head) AND outbox_place(head) < outbox_place($row)
     LIMIT 1) IS NOT NULL;

-- The lanes of a queue's shape in which blocked rows compete for the claim's window (facts §16.6). Each has its head and
-- the number of those rows.
crowding_lanes($queue) :=
    SELECT head.id AS head, head.stream_id, behind.blocked
    FROM (
        SELECT DISTINCT ON (b.stream_id, b.line) b.id, b.stream_id, b.line, b.place
        FROM $queue AS b
        WHERE b.scheduled_for > now() AND NOT b.lets_pass AND b.stream_id IS NOT NULL
        ORDER BY b.stream_id, b.line, b.place
    ) AS head
    CROSS JOIN LATERAL (
        SELECT count(*) AS blocked
        FROM $queue AS r
        WHERE r.stream_id = head.stream_id AND r.line = head.line AND r.place > head.place AND r.wants_place
    ) AS behind
    WHERE behind.blocked > 0;

-- `parked` or `failing` if a work row is in trouble by itself, and otherwise null.
trouble_of($row, $table, $id, $tries) :=
    CASE WHEN has_own_wait($row) AND (
                  is_parked($row) OR has_failed_bit($row) AND NOT has_failed($row)
                  OR (SELECT true
                      FROM (SELECT * FROM schedule_changes AS c WHERE c.message_id = $id AND c.service = $service OFFSET 0) AS c
                      WHERE wh_table_name(c.source_table) = $table AND c.kind <> 'rescheduled' AND c.is_standing
                        AND keeps_schedule($row.scheduled_for, c.until)
                      LIMIT 1))
             THEN 'parked'
         WHEN is_failing($row, $tries) OR $id = ANY ($suspects::uuid[]) THEN 'failing'
    END;

-- A crash or an unreachable broker reports no failure. One such attempt can be an ordinary restart.
is_failing($row, $tries) := has_failed($row) OR $tries >= 3;

-- The rows of a queue in troubled/queues.sql that are in trouble, or behind one that is. `$streams` has their streams.
with_followers($queue) :=
    SELECT r.source_table, r.message_id, r.created_at,
           CASE WHEN r.is_behind AND (r.trouble IS NULL OR r.trouble = 'failing' AND r.attempts = 0) THEN 'blocked'
                ELSE r.trouble END AS trouble
    FROM (
        SELECT r.*, r.stream_id IS NOT NULL AND r.line IS NOT NULL
                    AND count(*) FILTER (WHERE holds_others(r)) OVER (PARTITION BY r.stream_id, r.line ORDER BY r.place)
                        > holds_others(r)::int AS is_behind
        FROM $queue AS r
        WHERE r.stream_id = ANY ($streams) OR r.stream_id IS NULL AND r.trouble IS NOT NULL
    ) AS r
    WHERE r.trouble IS NOT NULL OR r.is_behind AND NOT r.has_own_wait;

holds_others($row) := $row.trouble IS NOT NULL AND NOT $row.lets_pass;
