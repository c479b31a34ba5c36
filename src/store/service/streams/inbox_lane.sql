-- Reads a stream's waiting inbox rows using idx_inbox_state_stream_order. An unstored event that can't be claimed
-- blocks the unstored events behind it (facts §4). Rows without state are not indexed, so they are found by a scan if
-- the table is small.
WITH waiting AS (
    SELECT s.message_id, s.received_at, is_postponed(s) AS troubled, s.is_unstored,
           s.is_unstored AND event_blocks(s) AS blocks
    FROM inbox_states AS s
    WHERE s.stream_id = $stream AND s.processed_at IS NULL
    UNION ALL
    SELECT w.message_id, w.received_at, true, false, false
    FROM inbox_rows AS w
    WHERE ($full_scan OR NOT is_large_work_table('wh_inbox'))
      AND w.stream_id = $stream
      AND w.state_missing
), placed AS (
    SELECT w.*, row_number() OVER earlier AS place,
           CASE WHEN w.is_unstored THEN count(*) FILTER (WHERE w.blocks) OVER earlier ELSE 0 END AS blockers_ahead
    FROM waiting AS w
    WINDOW earlier AS (ORDER BY inbox_order_columns(w) ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING)
)
SELECT
    'wh_inbox' AS source_table, NULL::text AS perspective_name, count(*) AS waiting,
    count(*) FILTER (WHERE w.blocks) AS blockers,
    count(*) FILTER (WHERE w.blockers_ahead > 0) AS followers,
    count(*) FILTER (WHERE w.blockers_ahead = 1 AND NOT w.blocks) AS freed,
    min(w.received_at) FILTER (WHERE w.blockers_ahead > 0) AS oldest_follower_at, NULL::bigint AS ahead,
    coalesce((array_agg(w.message_id ORDER BY w.place) FILTER (WHERE w.blocks))[:$max_ids], '{}')
        || coalesce((array_agg(w.message_id ORDER BY w.place) FILTER (WHERE w.troubled))[:$max_ids], '{}')
        || (array_agg(w.message_id ORDER BY w.place))[:$max_ids] AS ids
FROM placed AS w
HAVING count(*) > 0
