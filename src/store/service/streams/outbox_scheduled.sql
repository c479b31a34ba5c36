-- The outbox rows of a stream that wait for a later time: the ones that block (facts §4), and those that wait to be
-- grouped, which block only where $grouped_rows_block says so (facts §6.16). idx_outbox_scheduled_for finds them in
-- every era, so this answers at once where idx_outbox_stream_run is missing and outbox_lane.sql would have to scan.
SELECT
    'wh_outbox' AS source_table, NULL::text AS perspective_name,
    NULL::bigint AS waiting,
    count(*) FILTER (WHERE row.blocks) AS blockers,
    NULL::bigint AS followers, NULL::bigint AS freed, NULL::timestamptz AS oldest_follower_at, NULL::bigint AS ahead,
    coalesce((array_agg(row.message_id ORDER BY outbox_order_columns(row)) FILTER (WHERE row.blocks))[:$max_ids],
             '{}')
        || coalesce((array_agg(row.message_id ORDER BY outbox_order_columns(row)) FILTER (WHERE NOT row.blocks))[:1], '{}')
        AS ids
FROM (
    SELECT w.message_id, w.created_at, w.emission_position, w.coalesce_group IS NULL OR $grouped_rows_block AS blocks
    FROM outbox_rows AS w
    WHERE w.stream_id = $stream AND outbox_row_blocks(w) AND w.processed_at IS NULL
) AS row
HAVING count(*) > 0
