-- Reads projection rows by id, with their context. The three rows_*.sql files return the same columns, so they can be
-- combined.
SELECT row.*, a.assigned_instance_id AS owner_id, a.lease_expiry AS owner_lease_expiry,
       a.assigned_instance_id IS NOT NULL AND is_connected(a.assigned_instance_id) AS owner_connected,
       event.stamped, row.event_id IS NOT NULL AND event.stamped IS NULL AS event_missing,
       row.attempts > 1
           AND lacks_body(row.event_id) IS TRUE AS body_missing,
       c.stream_lock_instance_id AS lock_instance_id, c.stream_lock_expiry AS lock_expiry,
       c.stream_lock_reason::text AS lock_reason, must_rewind(c) AS rewinding,
       rewind_requested_at(c) AS rewind_flagged_at,
       -- The newest services don't move a cursor past a pending item, but they record what they apply (facts §18.4).
       is_postponed(row) AND row.processed_at IS NULL AND (
           SELECT true FROM event_rows AS later
           WHERE later.stream_id = row.stream_id AND later.version >= event.version
             AND (later.event_id = c.last_event_id OR (
                 SELECT true FROM applied_events AS applied
                 WHERE applied.event_id = later.event_id AND applied.perspective_name = row.perspective_name
             ))
           LIMIT 1
       ) IS NOT NULL AS is_passed
FROM (
    SELECT projection_item_columns(w), w.claimed_at, is_idle_work(w.priority, w.created_at) AS is_idle,
           NULL::bigint AS position
    FROM perspective_rows AS w
    WHERE w.event_work_id = ANY ($ids)
) AS row
LEFT JOIN wh_active_streams AS a ON a.stream_id = row.stream_id
LEFT JOIN wh_perspective_cursors AS c ON c.stream_id = row.stream_id AND c.perspective_name = row.perspective_name
LEFT JOIN LATERAL (
    SELECT is_ready_for_projections(e) AS stamped, e.version FROM event_rows AS e WHERE e.event_id = row.event_id
) AS event ON true
