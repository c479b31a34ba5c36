-- Lists blocked or stalled inbox streams, longest waiting first, with totals and the first stream ids. The head is the
-- earliest row that is stalled, or else the earliest unstored event that can't be claimed (facts §4). A
-- row without a stream is listed on its own. Without $9, idx_inbox_scheduled_for or idx_inbox_state_stream_order covers
-- the search.
-- $1 limit  $2 after: since  $3 after: table  $4 after: stream  $5 after: perspective  $6 after: message
-- $7 inclusive  $8 streams  $9 also parked rows, rows leased without an expiry, and rows without state
-- $10 instances own streams, and $11 is the rank of the only one of $12 live instances that does (null: there are more)
-- $13 an index finds parked rows  $14 only stalled lanes
WITH stuck AS (
    SELECT s.stream_id, s.message_id, s.received_at, s.is_unstored AS blocks, true AS stalled
    FROM inbox_states AS s
    WHERE ($9 OR $13) AND s.processed_at IS NULL
      AND (s.scheduled_for = 'infinity'
           OR ($9 AND s.instance_id IS NOT NULL AND s.lease_expiry IS NULL
               AND (s.scheduled_for <= now() OR s.scheduled_for IS NULL)))
    UNION ALL
    SELECT s.stream_id, s.message_id, s.received_at, true, false
    FROM inbox_states AS s
    WHERE ($9 OR $13) AND s.processed_at IS NULL AND s.scheduled_for > now() AND s.scheduled_for <> 'infinity' AND s.is_unstored
    UNION ALL
    SELECT s.stream_id, s.message_id, s.received_at, false, true
    FROM inbox_states AS s
    WHERE $10 AND s.processed_at IS NULL AND s.stream_id IS NULL AND s.instance_id IS NULL
      AND (s.scheduled_for <= now() OR s.scheduled_for IS NULL)
      AND ($11::int IS NULL OR s.partition_number % $12::int <> $11)
    UNION ALL
    SELECT w.stream_id, w.message_id, w.received_at, false, true
    FROM inbox_rows AS w
    WHERE $9 AND w.state_missing
), found AS (
    SELECT DISTINCT ON (coalesce(w.stream_id, w.message_id))
           w.stream_id, '' COLLATE "C" AS perspective_name, w.message_id, w.received_at AS since, w.blocks, w.stalled
    FROM stuck AS w
    WHERE $8::uuid[] IS NULL OR w.stream_id = ANY ($8)
    ORDER BY coalesce(w.stream_id, w.message_id), w.stalled DESC, w.blocks DESC, w.received_at, w.message_id
), page AS (
    SELECT found.stream_id, found.perspective_name, found.message_id, found.since
    FROM found
    WHERE (found.stalled OR NOT $14)
      AND ($2::timestamptz IS NULL
           OR (since, 'wh_inbox' COLLATE "C", coalesce(stream_id, '00000000-0000-0000-0000-000000000000'), perspective_name, message_id) > ($2, $3, $4, $5, $6)
           OR ($7 AND (since, 'wh_inbox', coalesce(stream_id, '00000000-0000-0000-0000-000000000000'), perspective_name, message_id) = ($2, $3, $4, $5, $6)))
    ORDER BY since, stream_id NULLS FIRST, message_id
    LIMIT $1
)
SELECT tally.*, page.*,
       -- Return the ids on the first row only, because there may be many.
       CASE WHEN row_number() OVER () = 1 THEN ARRAY(SELECT DISTINCT coalesce(found.stream_id, found.message_id) FROM found LIMIT 1000) END AS stream_ids,
       CASE WHEN row_number() OVER () = 1 THEN ARRAY(SELECT DISTINCT coalesce(found.stream_id, found.message_id) FROM found WHERE found.stalled LIMIT 1000) END AS stuck_ids
FROM (
    SELECT count(*) AS lanes, count(*) FILTER (WHERE blocks) AS blocked, count(*) FILTER (WHERE stalled) AS stalled,
           count(*) AS streams, count(*) FILTER (WHERE stalled) AS stuck
    FROM found
) AS tally
LEFT JOIN page ON true
