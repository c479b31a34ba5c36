-- Reads projection rows by id, with their context. The three rows_*.sql files return the same columns, so they can be
-- combined.
SELECT projection_item_columns(w), w.claimed_at, is_idle_work(w.priority, w.created_at) AS is_idle, item_position(w) AS position,
       a.assigned_instance_id AS owner_id, a.lease_expiry AS owner_lease_expiry,
       a.assigned_instance_id IS NOT NULL AND is_connected(a.assigned_instance_id) AS owner_connected,
       w.stamped, w.event_id IS NOT NULL AND w.stamped IS NULL AS event_missing,
       w.attempts > 1 AND lacks_body(w.event_id) IS TRUE AS body_missing,
       c.stream_lock_instance_id AS lock_instance_id, c.stream_lock_expiry AS lock_expiry,
       c.stream_lock_reason::text AS lock_reason, must_rewind(c) AS rewinding,
       rewind_requested_at(c) AS rewind_flagged_at,
       (w.waits_at <= max(passed.version) OVER (PARTITION BY w.stream_id, w.perspective_name)) IS TRUE AS is_passed
FROM (
    SELECT w.*, event.stamped, event.waits_at,
           row_number() OVER (PARTITION BY w.stream_id, w.perspective_name ORDER BY event.waits_at) = 1 AS is_first
    FROM perspective_rows AS w
    LEFT JOIN LATERAL (
        SELECT is_ready_for_projections(e) AS stamped,
               CASE WHEN is_postponed(w) AND w.processed_at IS NULL THEN e.version END AS waits_at
        FROM event_rows AS e WHERE e.event_id = w.event_id
    ) AS event ON true
    WHERE w.event_work_id = ANY ($ids)
) AS w
LEFT JOIN wh_active_streams AS a ON a.stream_id = w.stream_id
LEFT JOIN wh_perspective_cursors AS c ON c.stream_id = w.stream_id AND c.perspective_name = w.perspective_name
-- How far the projection has got, which only the first postponed item of each lane looks up. The newest services don't
-- move a cursor past a pending item, but they record what they apply (facts §18.4).
LEFT JOIN LATERAL (
    SELECT later.version FROM event_rows AS later
    WHERE w.is_first AND later.stream_id = w.stream_id AND later.version >= w.waits_at
      AND (later.event_id = c.last_event_id OR (
          SELECT true FROM applied_events AS applied
          WHERE applied.event_id = later.event_id AND applied.perspective_name = w.perspective_name
      ))
    ORDER BY later.version DESC
    LIMIT 1
) AS passed ON true
