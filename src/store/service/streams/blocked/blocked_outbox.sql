-- Defines `head` for page.sql: the outbox streams that are blocked or stalled (facts §4). A stream's head is its
-- earliest blocking row, or else the earliest that needs an operator. A row without a stream blocks nothing, and is
-- listed on its own. Without $is_thorough, idx_outbox_scheduled_for covers the search.
--
-- A grouped row waits for the coalesce worker, and not for a claim. A row that is set aside for longer than any
-- other of its stream waits has been left behind, and takes precedence as the head.
WITH suspect AS NOT MATERIALIZED (
    SELECT w.stream_id, w.message_id, w.created_at, w.emission_position, is_postponed(w) AS is_postponed,
           outbox_row_blocks(w) IS TRUE AS blocks,
           is_parked(w) IS TRUE OR is_set_aside(w) AND NOT is_in_wave(w)
               OR is_retried_past_limit(w, w.message_id, w.attempts, $last_try) AS is_endless,
           w.coalesce_group IS NOT NULL AS is_grouped,
           $is_thorough AND is_overdue_for_grouping(w) AS is_overdue,
           is_set_aside(w) AND NOT is_in_wave(w) AND (
               w.scheduled_for > max(w.scheduled_for) FILTER (WHERE has_own_wait(w)) OVER (PARTITION BY w.stream_id)
           ) IS TRUE AS is_left_behind
    FROM outbox_part AS w
    WHERE (w.scheduled_for > now() OR $is_thorough AND (is_leased_forever(w) OR w.coalesce_group IS NOT NULL))
      AND (NOT is_timer(w) OR w.coalesce_group IS NOT NULL)
      -- A saga's watchdog always has a tick waiting, which is no problem until it fails or holds something up (facts §1.15).
      AND CASE WHEN is_parked(w) OR is_set_aside(w) OR w.attempts > 0 OR w.instance_id IS NOT NULL OR NOT is_watchdog_tick(w) THEN true
               WHEN $has_stream_index THEN has_failed_bit(w) OR EXISTS (
                   SELECT FROM outbox_rows AS later
                   WHERE later.stream_id = w.stream_id AND is_in_line(later) AND outbox_place(later) > outbox_place(w)
                     AND NOT has_own_wait(later)
                   OFFSET 0
               )
          END
      AND w.processed_at IS NULL
      AND ($streams::uuid[] IS NULL OR w.stream_id = ANY ($streams))
), waiting AS MATERIALIZED (
    -- Keeps the first suspect of each lane, and every suspect that is in none.
    SELECT DISTINCT ON (s.stream_id, CASE WHEN NOT is_in_lane THEN s.message_id END) s.*, is_in_lane
    FROM suspect AS s
    CROSS JOIN LATERAL (
        SELECT s.stream_id IS NOT NULL AND (NOT s.is_grouped OR $grouped_rows_block AND s.is_postponed)
    ) AS lane (is_in_lane)
    ORDER BY s.stream_id, CASE WHEN NOT is_in_lane THEN s.message_id END,
             s.is_left_behind DESC, s.blocks DESC, s.is_postponed DESC, outbox_order_columns(s)
), head AS NOT MATERIALIZED (
    SELECT 'wh_outbox' AS source_table, w.stream_id, '' COLLATE "C" AS perspective_name, w.message_id,
           w.created_at AS since, w.is_in_lane AND w.blocks AS blocks,
           NOT w.is_postponed OR w.is_endless AND NOT w.is_grouped AS stalled, true AS counts_for_stream
    FROM waiting AS w
    WHERE w.is_in_lane OR NOT w.is_grouped AND (w.is_endless OR NOT w.is_postponed)
), overdue_for_grouping AS (
    SELECT count(*) AS grouped, (array_agg(w.message_id ORDER BY outbox_order_columns(w)))[1] AS first_grouped
    FROM waiting AS w
    WHERE w.is_grouped AND w.is_overdue
)
