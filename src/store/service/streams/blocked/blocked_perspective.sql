-- Defines `head` for page.sql: the projections that are blocked or stalled in a stream (facts §4). The head is the
-- earliest blocking item, or else the earliest stalled one, or else the earliest that waits for its cursor.
--
-- $healthy_instances are alive, or have stopped and the service will free their work. If only items that those are
-- working on block a lane, it is left out unless $include_working is set.
WITH item AS NOT MATERIALIZED (
    SELECT w.stream_id, w.perspective_name::text COLLATE "C" AS perspective_name, w.event_work_id, w.event_id,
           item_place(w) AS place, w.created_at, w.attempts, w.tries, queue_state_columns(w),
           w.processed_at IS NULL AS is_waiting, is_postponed(w) AS is_postponed, has_timed_lease(w) AS is_leased,
           -- No instance claims an item that has neither a partition nor a stream with an owner.
           w.processed_at IS NULL AND w.partition_number IS NULL AND NOT EXISTS (
               SELECT FROM wh_active_streams AS a
               WHERE a.stream_id = w.stream_id AND a.assigned_instance_id IS NOT NULL
                 AND (NOT $ignores_lapsed_owners OR a.assigned_instance_id = ANY ($live_instances))
           ) AS is_unassigned
    FROM perspective_rows AS w
    WHERE ($streams::uuid[] IS NULL OR w.stream_id = ANY ($streams)) AND (w.processed_at IS NULL OR NOT item_lets_pass(w))
), due_item AS NOT MATERIALIZED (
    -- No index finds the problems of these.
    SELECT * FROM item AS i WHERE $is_thorough AND i.is_waiting AND NOT i.is_postponed
), busy_cursor AS NOT MATERIALIZED (
    SELECT c.stream_id, c.perspective_name,
           is_cursor_locked(c) IS NOT TRUE AND is_rewind_overdue(c) IS TRUE AS is_overdue
    FROM wh_perspective_cursors AS c
    WHERE must_rewind(c) OR is_cursor_locked(c)
), suspect AS (
    -- The item's own columns show the problem.
    SELECT i.stream_id, i.perspective_name, i.event_work_id, i.place, i.created_at,
           item_blocks(i) AS blocks,
           CASE WHEN i.is_postponed
                THEN is_parked(i) OR is_set_aside(i)
                     OR i.is_waiting AND is_retried_past_limit(i, i.event_work_id, i.tries, $last_try)
                ELSE i.is_unassigned OR NOT i.is_leased
           END AS stalled,
           NOT i.is_postponed AND i.is_leased AND NOT i.is_unassigned AND i.instance_id = ANY ($healthy_instances)
               AS is_being_worked_on,
           -- As in blocked_outbox.sql.
           is_set_aside(i) AND (i.scheduled_for > max(i.scheduled_for) FILTER (WHERE has_own_wait(i))
               OVER (PARTITION BY i.stream_id, i.perspective_name)) IS TRUE AS is_left_behind
    FROM item AS i
    WHERE i.is_postponed OR i.is_leased OR i.is_unassigned
       OR i.is_waiting AND is_leased_forever(i) AND NOT EXISTS (
           SELECT FROM busy_cursor AS c WHERE c.stream_id = i.stream_id AND c.perspective_name = i.perspective_name
       )
    UNION ALL
    -- The item is leased again and again without an error, because its event is missing or has gone without a commit
    -- sequence for a minute.
    SELECT i.stream_id, i.perspective_name, i.event_work_id, i.place, i.created_at,
           i.is_leased AS blocks, true AS stalled, false AS is_being_worked_on, false AS is_left_behind
    FROM due_item AS i
    WHERE NOT is_collective(i) AND NOT EXISTS (
        SELECT FROM event_rows AS e
        WHERE e.event_id = i.event_id
          AND (is_ready_for_projections(e) OR greatest(i.created_at, i.scheduled_for) >= now() - interval '60 seconds')
    )
    UNION ALL
    -- The item is leased again and again, because its event has no body (facts §6.37).
    SELECT i.stream_id, i.perspective_name, i.event_work_id, i.place, i.created_at,
           i.is_leased AS blocks, true AS stalled, false AS is_being_worked_on, false AS is_left_behind
    FROM due_item AS i
    WHERE i.attempts > 1 AND NOT is_collective(i) AND lacks_body(i.event_id)
    UNION ALL
    -- The item's cursor is locked or must rewind.
    SELECT i.stream_id, i.perspective_name, i.event_work_id, i.place, i.created_at,
           i.is_leased AS blocks, c.is_overdue AS stalled, false AS is_being_worked_on, false AS is_left_behind
    FROM busy_cursor AS c
    JOIN due_item AS i ON i.stream_id = c.stream_id AND i.perspective_name = c.perspective_name
    UNION ALL
    -- Only the stream's owner may claim the item. The owner has stopped, but is still registered or connected.
    SELECT i.stream_id, i.perspective_name, i.event_work_id, i.place, i.created_at,
           false AS blocks, true AS stalled, false AS is_being_worked_on, false AS is_left_behind
    FROM wh_active_streams AS a
    JOIN due_item AS i ON i.stream_id = a.stream_id
    WHERE $stopped_owners_block AND a.assigned_instance_id <> ALL ($healthy_instances)
      AND (i.instance_id IS NULL OR i.lease_expiry <= now() AND i.instance_id <> ALL ($healthy_instances))
      AND (EXISTS (SELECT FROM wh_service_instances AS s WHERE s.instance_id = a.assigned_instance_id)
           OR is_connected(a.assigned_instance_id))
      AND NOT EXISTS (
          SELECT FROM busy_cursor AS c WHERE c.stream_id = i.stream_id AND c.perspective_name = i.perspective_name
      )
), first_suspect AS (
    SELECT DISTINCT ON (s.stream_id, s.perspective_name) s.*, is_harmless
    FROM suspect AS s
    CROSS JOIN LATERAL (SELECT (s.is_being_worked_on AND NOT $include_working) IS TRUE) AS work (is_harmless)
    CROSS JOIN LATERAL (SELECT NOT s.blocks AND NOT s.stalled) AS cursor (only_waits)
    ORDER BY s.stream_id, s.perspective_name, s.is_left_behind DESC, s.blocks DESC, is_harmless, only_waits,
             s.place, s.stalled DESC
), head AS (
    SELECT 'wh_perspective_events' AS source_table, s.stream_id, s.perspective_name, s.event_work_id AS message_id,
           s.created_at AS since, s.blocks, s.stalled,
           row_number() OVER (PARTITION BY s.stream_id ORDER BY s.stalled DESC) = 1 AS counts_for_stream
    FROM first_suspect AS s
    WHERE NOT s.is_harmless
)
