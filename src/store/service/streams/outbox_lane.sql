-- Reads a stream's waiting outbox rows. A row waits for blocking rows that have a lower place (facts §4),
-- and for one with the same place only if it is set aside. A timer is no follower.
-- idx_outbox_scheduled_for finds the blockers, and idx_outbox_stream_run finds the rest. Without that index this is a
-- scan and needs a timeout. Rows waiting to be grouped are never followers. They block if $grouped_rows_block is set,
-- and otherwise one of them is returned as an example. A row that is set aside counts as a blocker only if it
-- outlasts all that are ahead of it, because it otherwise returns with them. The waves of a replay count as one.
SELECT
    'wh_outbox' AS source_table, NULL::text AS perspective_name, w.waiting, b.blockers, w.followers, w.freed,
    w.leased_followers, w.tied, w.oldest_follower_at, w.ahead, coalesce(b.ids[:$max_ids], '{}') || coalesce(w.ids[:$max_ids], '{}')
        || coalesce(b.coalescing[:1], '{}') AS ids
FROM (
    SELECT count(*) FILTER (WHERE row.blocks) AS blockers,
           array_agg(row.message_id ORDER BY outbox_order_columns(row)) FILTER (WHERE row.blocks) AS ids,
           array_agg(outbox_place(row) ORDER BY outbox_order_columns(row)) FILTER (WHERE row.blocks) AS places,
           array_agg(row.message_id) FILTER (WHERE NOT row.blocks) AS coalescing
    FROM (
        SELECT e.message_id, e.created_at, e.emission_position,
               e.coalesce_group IS NULL OR $grouped_rows_block AS blocks,
               has_aside_mark(e) AS is_set_aside,
               (e.scheduled_for <= max(e.scheduled_for) OVER ahead OR is_in_wave(e) AND bool_or(is_in_wave(e)) OVER ahead)
                   IS NOT TRUE AS outlasts_others
        FROM outbox_rows AS e
        WHERE e.stream_id = $stream AND outbox_row_blocks(e) AND e.processed_at IS NULL
        WINDOW ahead AS (ORDER BY outbox_order_columns(e) ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING)
    ) AS row
    WHERE row.outlasts_others OR NOT row.is_set_aside
) AS b
CROSS JOIN LATERAL (
    SELECT count(*) AS waiting,
           count(*) FILTER (WHERE row.behind) AS followers,
           count(*) FILTER (WHERE row.behind AND row.is_leased) AS leased_followers,
           count(*) FILTER (WHERE row.behind AND row.free AND NOT row.behind_second) AS freed,
           min(row.created_at) FILTER (WHERE row.behind) AS oldest_follower_at,
           count(*) FILTER (WHERE NOT row.behind AND NOT row.blocks) AS ahead,
           count(*) FILTER (WHERE outbox_place(row) = b.places[1] AND NOT row.blocks) AS tied,
           array_agg(row.message_id ORDER BY row.is_timer, outbox_order_columns(row)) AS ids
    FROM (
        SELECT o.message_id, o.created_at, o.emission_position, is_timer(o) AS is_timer,
               coalesce(outbox_place(o) > b.places[1] AND NOT is_timer(o)
                        OR outbox_place(o) = b.places[1] AND has_aside_mark(o) AND o.message_id <> b.ids[1], false) AS behind,
               coalesce(outbox_place(o) > b.places[2], false) AS behind_second,
               is_postponed(o) AS blocks, NOT is_free_of_workers(o) AND is_due(o) AS is_leased,
               NOT has_own_wait(o) AND is_unleased(o) AS free
        FROM outbox_rows AS o
        WHERE o.stream_id = $stream
          -- The first form matches the index. In a scan it would unpack every row up to its last columns, so the second
          -- form makes the planner test the stream first.
          AND ($full_scan OR is_in_line(o))
          AND (NOT $full_scan OR num_nonnulls(o.processed_at, o.published_at, o.coalesce_group) = 0)
    ) AS row
) AS w
WHERE b.blockers > 0 OR w.waiting > 0 OR b.coalescing IS NOT NULL
