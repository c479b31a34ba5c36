-- The inbox rows of a stream that wait for a later time. Before the inbox was split, none of them blocks (facts §4),
-- and an index finds only these rows of a stream, so this answers at once where inbox_lane.sql would have to scan.
SELECT
    'wh_inbox' AS source_table, NULL::text AS perspective_name, NULL::bigint AS waiting, 0::bigint AS blockers,
    0::bigint AS followers, 0::bigint AS freed, NULL::timestamptz AS oldest_follower_at, NULL::bigint AS ahead,
    (array_agg(w.message_id ORDER BY w.received_at, w.message_id))[:$max_ids] AS ids
FROM inbox_states AS w
WHERE w.stream_id = $stream AND w.scheduled_for > now() AND w.processed_at IS NULL
HAVING count(*) > 0
