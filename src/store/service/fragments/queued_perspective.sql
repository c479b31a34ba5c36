-- The unprocessed projection items, for passing_work_rows.sql. The projection stands in for the message type. The
-- planner skips the events unless a condition or the query needs them.
WITH queued AS NOT MATERIALIZED (
    SELECT 'wh_perspective_events' AS source_table, w.event_work_id AS message_id, w.stream_id,
           NULL::text AS message_type, NULL::text AS destination,
           NULL::text AS handler_name, w.perspective_name::text, w.event_id, w.status, w.attempts,
           w.failures, w.error, w.failure_reason, w.instance_id, w.lease_expiry, w.scheduled_for,
           w.created_at, w.processed_at, w.partition_number, NULL::text AS coalesce_group,
           NULL::jsonb AS metadata, w.tries, e.scope ->> 't' AS tenant, false AS state_missing,
           NULL::bigint AS emission_position
    FROM perspective_rows AS w
    LEFT JOIN events AS e ON e.event_id = w.event_id
    WHERE w.processed_at IS NULL
      AND ($type_patterns::text[] IS NULL OR projection_is_like(w.perspective_name, $type_patterns))
      AND ($wanted_values::jsonb IS NULL OR holds_for_each($wanted_values, event_has_value(e)))
)
