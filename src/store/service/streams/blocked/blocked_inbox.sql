-- Defines `head` for page.sql: the inbox streams that are blocked or stalled (facts §4). A stream's head is its
-- earliest stalled row, or else its earliest blocking one. Only an event that isn't stored yet can block. A row without
-- a stream is listed on its own. Without $is_thorough, indexes cover the search.
WITH suspect (stream_id, message_id, received_at, blocks, stalled) AS (
    -- The row is parked, or leased forever.
    SELECT s.stream_id, s.message_id, s.received_at, s.is_unstored, true
    FROM inbox_states AS s
    WHERE ($is_thorough OR $has_schedule_index) AND s.processed_at IS NULL
      AND (is_parked(s) OR $is_thorough AND is_leased_forever(s) AND is_due(s))
    UNION ALL
    -- The event is postponed for a while.
    SELECT s.stream_id, s.message_id, s.received_at, true, false
    FROM inbox_states AS s
    WHERE ($is_thorough OR $has_schedule_index) AND s.processed_at IS NULL
      AND s.scheduled_for > now() AND NOT is_parked(s) AND s.is_unstored
    UNION ALL
    -- The service may never stop retrying the row.
    SELECT s.stream_id, s.message_id, s.received_at, s.is_unstored, true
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
