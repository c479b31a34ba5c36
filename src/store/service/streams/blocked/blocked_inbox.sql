-- Defines `head` for page.sql: the inbox streams that are blocked or stalled (facts §4). A stream's head is its
-- earliest stalled row, or else its earliest blocking one. A row without a stream is listed on its own.
-- Without $is_thorough, indexes cover the search.
WITH suspect (stream_id, message_id, received_at, blocks, stalled) AS (
    -- The row is parked, or leased forever.
    SELECT s.stream_id, s.message_id, s.received_at, inbox_row_blocks(s), true
    FROM inbox_states AS s
    WHERE ($is_thorough OR $has_schedule_index) AND s.processed_at IS NULL
      AND (is_parked(s) OR $is_thorough AND is_leased_forever(s) AND is_due(s))
    UNION ALL
    -- The row is postponed for a while. One that is set aside for longer than any other waits has been left behind.
    SELECT s.stream_id, s.message_id, s.received_at, inbox_row_blocks(s),
           has_aside_mark(s) AND (s.scheduled_for <= max(s.scheduled_for) FILTER (WHERE has_own_wait(s))
               OVER (PARTITION BY s.stream_id, s.is_event)) IS NOT TRUE
    FROM inbox_states AS s
    WHERE ($is_thorough OR $has_schedule_index) AND s.processed_at IS NULL
      AND s.scheduled_for > now() AND (inbox_row_blocks(s) OR if_only_failures_hold(is_parked(s) OR has_aside_mark(s), false))
    UNION ALL
    SELECT w.stream_id, w.parked_message_id, w.requested_at, w.stream_id IS NOT NULL, false
    FROM lock_waiters AS w
    WHERE w.parked_message_id IS NOT NULL
    UNION ALL
    -- The service may never stop retrying the row.
    SELECT s.stream_id, s.message_id, s.received_at, inbox_row_blocks(s), true
    FROM inbox_states AS s
    WHERE s.processed_at IS NULL AND is_retried_past_limit(s, s.message_id, s.attempts, $last_try)
    UNION ALL
    -- An instance that owns streams claims no row without one. If only one of the live instances owns any, this
    -- affects the partitions of the others. With more, it affects all.
    SELECT s.stream_id, s.message_id, s.received_at, false, true
    FROM inbox_states AS s
    WHERE $instances_own_streams AND s.processed_at IS NULL AND s.stream_id IS NULL AND s.instance_id IS NULL
      AND is_due(s)
      AND ($only_owner_rank::int IS NULL OR s.partition_number % $instance_count::int <> $only_owner_rank)
    UNION ALL
    -- A row without a stream may never be given to a worker at all, and this one is late (facts §18.3).
    SELECT s.stream_id, s.message_id, s.received_at, false, true
    FROM inbox_states AS s
    WHERE $may_skip_streamless AND s.processed_at IS NULL AND s.stream_id IS NULL AND NOT is_idle_event(s)
      AND is_late(greatest(s.received_at, s.scheduled_for), s.message_id, s.message_id, s.attempts)
    UNION ALL
    -- The row has no state row, so nothing claims it.
    SELECT w.stream_id, w.message_id, w.received_at, false, true
    FROM inbox_rows AS w
    WHERE $is_thorough AND w.state_missing
), head AS (
    SELECT DISTINCT ON (coalesce(s.stream_id, s.message_id))
           'wh_inbox' AS source_table, s.stream_id, '' COLLATE "C" AS perspective_name, s.message_id,
           s.received_at AS since, s.blocks, s.stalled, true AS counts_for_stream
    FROM suspect AS s
    WHERE $streams::uuid[] IS NULL OR s.stream_id = ANY ($streams)
    ORDER BY coalesce(s.stream_id, s.message_id), s.stalled DESC, s.blocks DESC, inbox_order_columns(s)
)
