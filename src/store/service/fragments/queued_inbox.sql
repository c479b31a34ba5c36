-- The unprocessed rows of `inbox`, for passing_work_rows.sql.
, queued AS NOT MATERIALIZED (
    SELECT 'wh_inbox' AS source_table, w.message_id, w.stream_id, w.message_type::text, NULL::text AS destination,
           w.handler_name::text, NULL::text AS perspective_name, NULL::uuid AS event_id, w.status, w.attempts,
           NULL::int AS failures, w.error, w.failure_reason, w.instance_id, w.lease_expiry, w.scheduled_for,
           w.received_at AS created_at, w.processed_at, w.partition_number, NULL::text AS coalesce_group,
           w.metadata, w.attempts AS tries, w.scope ->> 't' AS tenant, w.state_missing,
           NULL::bigint AS emission_position
    FROM inbox AS w
    WHERE w.processed_at IS NULL
      AND ($type_patterns::text[] IS NULL OR type_is_like(w.message_type, $type_patterns))
      AND ($wanted_values::jsonb IS NULL OR holds_for_each($wanted_values, message_has_value(w)))
)
