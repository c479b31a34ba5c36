-- Reads a stream's waiting inbox rows using idx_inbox_state_stream_order, and its messages that wait for a lock. A row
-- blocks those behind it in its line (facts §4), and the followers are those of the first such row. Rows without state
-- are not indexed, so they are found by a scan if the table is small.
WITH waiting AS (
    SELECT s.message_id, s.received_at, is_postponed(s) AS troubled, inbox_line_of(s) AS line,
           -- As in outbox_lane.sql.
           inbox_row_blocks(s) AND (has_aside_mark(s) AND s.scheduled_for <= max(s.scheduled_for) OVER (
               PARTITION BY s.is_event ORDER BY s.received_at, s.message_id ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING
           )) IS NOT TRUE AS blocks
    FROM inbox_states AS s
    WHERE s.stream_id = $stream AND s.processed_at IS NULL
    UNION ALL
    SELECT w.message_id, w.received_at, true, NULL, false
    FROM inbox_rows AS w
    WHERE ($full_scan OR NOT is_large_work_table('wh_inbox'))
      AND w.stream_id = $stream
      AND w.state_missing
    UNION ALL
    SELECT w.parked_message_id, w.requested_at, false, 'lock',
           row_number() OVER (ORDER BY w.requested_at, w.parked_message_id) = 1
    FROM lock_waiters AS w
    WHERE w.stream_id = $stream AND w.parked_message_id IS NOT NULL
), placed AS (
    SELECT w.*, row_number() OVER (ORDER BY inbox_order_columns(w)) AS place FROM waiting AS w
), counted AS (
    SELECT w.*,
           CASE WHEN w.line = first_value(w.line) OVER (ORDER BY w.blocks DESC, w.place) THEN count(*) FILTER (WHERE w.blocks) OVER (
               PARTITION BY w.line ORDER BY w.place ROWS BETWEEN UNBOUNDED PRECEDING AND 1 PRECEDING
           ) ELSE 0 END AS blockers_ahead
    FROM placed AS w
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
FROM counted AS w
HAVING count(*) > 0
