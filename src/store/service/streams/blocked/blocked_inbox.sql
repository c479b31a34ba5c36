-- Lists blocked or stalled inbox streams, longest waiting first, with totals and the first stream ids. The head is the
-- earliest row that is stalled, or else the earliest unstored event that can't be claimed (facts §4). A
-- row without a stream is listed on its own. Without $is_thorough, idx_inbox_scheduled_for or idx_inbox_state_stream_order covers
-- the search.
WITH stuck AS (
    SELECT s.stream_id, s.message_id, s.received_at, s.is_unstored AS blocks, true AS stalled
    FROM inbox_states AS s
    WHERE ($is_thorough OR $has_schedule_index) AND s.processed_at IS NULL
      AND (s.scheduled_for = 'infinity'
           OR ($is_thorough AND is_leased_forever(s)
               AND is_due(s)))
    UNION ALL
    SELECT s.stream_id, s.message_id, s.received_at, true, false
    FROM inbox_states AS s
    WHERE ($is_thorough OR $has_schedule_index) AND s.processed_at IS NULL AND s.scheduled_for > now()
      AND s.scheduled_for <> 'infinity' AND s.is_unstored
    UNION ALL
    SELECT s.stream_id, s.message_id, s.received_at, false, true
    FROM inbox_states AS s
    WHERE $instances_own_streams AND s.processed_at IS NULL AND s.stream_id IS NULL AND s.instance_id IS NULL
      AND is_due(s)
      AND ($only_owner_rank::int IS NULL OR s.partition_number % $instance_count::int <> $only_owner_rank)
    UNION ALL
    SELECT w.stream_id, w.message_id, w.received_at, false, true
    FROM inbox_rows AS w
    WHERE $is_thorough AND w.state_missing
), found AS (
    SELECT DISTINCT ON (coalesce(w.stream_id, w.message_id))
           w.stream_id, '' COLLATE "C" AS perspective_name, w.message_id, w.received_at AS since, w.blocks, w.stalled
    FROM stuck AS w
    WHERE $streams::uuid[] IS NULL OR w.stream_id = ANY ($streams)
    ORDER BY coalesce(w.stream_id, w.message_id), w.stalled DESC, w.blocks DESC, w.received_at, w.message_id
), page AS (
    SELECT found.stream_id, found.perspective_name, found.message_id, found.since
    FROM found
    WHERE (found.stalled OR NOT $stalled_only)
      AND ($after_since::timestamptz IS NULL
           OR (since, 'wh_inbox' COLLATE "C", coalesce(stream_id, nil_uuid()),
               perspective_name, message_id)
                   > ($after_since, $after_table, $after_stream, $after_projection, $after_head)
           OR ($inclusive AND (since, 'wh_inbox', coalesce(stream_id, nil_uuid()),
               perspective_name, message_id)
                   = ($after_since, $after_table, $after_stream, $after_projection, $after_head)))
    ORDER BY since, stream_id NULLS FIRST, message_id
    LIMIT $limit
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
