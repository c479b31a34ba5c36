-- Lists blocked or stalled projections, longest waiting first, with totals and the first stream ids. The head of each
-- stream and perspective is the earliest blocking item, or else the earliest that is stalled, or else
-- the earliest waiting for its cursor (facts §4).
--
-- An item is skipped if a live instance is processing it, or if its instance stopped and the service will free it.
-- Items behind it are skipped too, unless they also block.
WITH item AS NOT MATERIALIZED (
    SELECT row.*, row.open AND row.placeless AND NOT EXISTS (
               SELECT FROM wh_active_streams AS a
               WHERE a.stream_id = row.stream_id AND a.assigned_instance_id IS NOT NULL
           ) AS no_partition
    FROM (
        SELECT w.stream_id, w.perspective_name::text COLLATE "C" AS perspective_name, w.event_work_id, w.event_id,
               w.created_at, w.scheduled_for, w.instance_id, w.lease_expiry, w.attempts, w.processed_at IS NULL AS open,
               $has_partitions AND w.partition_number IS NULL AS placeless,
               is_postponed(w) AS later,
               has_timed_lease(w) AS leased
        FROM perspective_rows AS w
        WHERE $streams::uuid[] IS NULL OR w.stream_id = ANY ($streams)
    ) AS row
), held AS NOT MATERIALIZED (
    SELECT c.stream_id, c.perspective_name,
           (c.stream_lock_instance_id IS NOT NULL AND c.stream_lock_expiry > now()) IS NOT TRUE
               AND is_rewind_overdue(c) IS TRUE AS overdue
    FROM wh_perspective_cursors AS c
    WHERE must_rewind(c) OR (c.stream_lock_instance_id IS NOT NULL AND c.stream_lock_expiry > now())
), candidate AS (
    -- The item's own columns show the problem.
    SELECT i.stream_id, i.perspective_name, i.event_work_id, i.event_id, i.created_at, i.later OR i.leased AS blocks,
           CASE WHEN i.later THEN i.scheduled_for = 'infinity' ELSE i.no_partition OR NOT i.leased END AS stalled,
           NOT i.later AND i.leased AND NOT i.no_partition AND i.instance_id = ANY ($healthy_instances) AS working
    FROM item AS i
    WHERE i.later OR i.leased OR i.no_partition
       OR (i.open AND is_leased_forever(i) AND NOT EXISTS (
               SELECT FROM held WHERE held.stream_id = i.stream_id AND held.perspective_name = i.perspective_name))
    UNION ALL
    -- The item is leased repeatedly without an error, because its event is missing or overdue for stamping.
    -- A schema without commit sequences waits for none, so "absent" counts its events as stamped.
    SELECT i.stream_id, i.perspective_name, i.event_work_id, i.event_id, i.created_at, i.leased, true, false
    FROM (SELECT 0::bigint AS commit_sequence) AS absent
    CROSS JOIN LATERAL (
        SELECT i.*
        FROM item AS i
        WHERE $is_thorough AND i.open AND NOT i.later AND NOT is_collective(i) AND NOT EXISTS (
            SELECT FROM wh_event_store AS e
            WHERE e.event_id = i.event_id
              AND (commit_sequence IS NOT NULL OR greatest(i.created_at, i.scheduled_for) >= now() - interval '60 seconds')
        )
    ) AS i
    UNION ALL
    -- The item is leased repeatedly, because its event has no body (facts §6.37).
    SELECT i.stream_id, i.perspective_name, i.event_work_id, i.event_id, i.created_at, i.leased, true, false
    FROM item AS i
    WHERE $is_thorough AND i.attempts > 1 AND i.open AND NOT i.later AND NOT is_collective(i)
      AND (SELECT e.event_data IS NULL FROM events AS e WHERE e.event_id = i.event_id)
    UNION ALL
    -- The item's cursor is locked or must rewind.
    SELECT i.stream_id, i.perspective_name, i.event_work_id, i.event_id, i.created_at, i.leased, held.overdue, false
    FROM held
    JOIN item AS i ON i.stream_id = held.stream_id AND i.perspective_name = held.perspective_name
    WHERE $is_thorough AND i.open AND NOT i.later
    UNION ALL
    -- Only the stream's owner may claim the item. The owner has stopped, but has stayed registered or connected for too
    -- long.
    SELECT i.stream_id, i.perspective_name, i.event_work_id, i.event_id, i.created_at, false, true, false
    FROM wh_active_streams AS a
    JOIN item AS i ON i.stream_id = a.stream_id
    WHERE $is_thorough AND $stopped_owners_block AND a.assigned_instance_id <> ALL ($healthy_instances) AND i.open
      AND NOT i.later
      AND (i.instance_id IS NULL OR (i.lease_expiry <= now() AND i.instance_id <> ALL ($healthy_instances)))
      AND (EXISTS (SELECT FROM wh_service_instances AS s WHERE s.instance_id = a.assigned_instance_id)
           OR is_connected(a.assigned_instance_id))
      AND NOT EXISTS (
          SELECT FROM held WHERE held.stream_id = i.stream_id AND held.perspective_name = i.perspective_name)
), ranked AS (
    SELECT c.*, CASE WHEN NOT c.blocks THEN 3 WHEN c.working AND NOT $include_working THEN 2 ELSE 1 END AS rank
    FROM candidate AS c
), lane AS (
    SELECT DISTINCT ON (r.stream_id, r.perspective_name) r.*
    FROM ranked AS r
    ORDER BY r.stream_id, r.perspective_name, r.rank, r.rank = 3 AND NOT r.stalled, r.event_id, r.stalled DESC
), found AS (
    SELECT lane.stream_id, lane.perspective_name, lane.event_work_id AS message_id, lane.created_at AS since,
           lane.blocks, lane.stalled
    FROM lane
    WHERE lane.rank <> 2
), page AS (
    SELECT found.stream_id, found.perspective_name, found.message_id, found.since
    FROM found
    WHERE (found.stalled OR NOT $stalled_only)
      AND ($after_since::timestamptz IS NULL
           OR (since, 'wh_perspective_events' COLLATE "C", stream_id, perspective_name, message_id)
               > ($after_since, $after_table, $after_stream, $after_projection, $after_head)
           OR ($inclusive AND (since, 'wh_perspective_events', stream_id, perspective_name, message_id)
               = ($after_since, $after_table, $after_stream, $after_projection, $after_head)))
    ORDER BY since, stream_id, perspective_name, message_id
    LIMIT $limit
)
SELECT tally.*, page.*,
       -- Return the ids on the first row only, because there may be many.
       CASE WHEN row_number() OVER () = 1 THEN ARRAY(SELECT DISTINCT found.stream_id FROM found LIMIT 1000) END AS stream_ids,
       CASE WHEN row_number() OVER () = 1 THEN ARRAY(SELECT DISTINCT found.stream_id FROM found WHERE found.stalled LIMIT 1000) END AS stuck_ids
FROM (
    SELECT count(*) AS lanes, count(*) FILTER (WHERE blocks) AS blocked, count(*) FILTER (WHERE stalled) AS stalled,
           count(DISTINCT stream_id) AS streams, count(DISTINCT stream_id) FILTER (WHERE stalled) AS stuck
    FROM found
) AS tally
LEFT JOIN page ON true
