-- The unprocessed outbox rows, for passing_work_rows.sql.
WITH queued AS NOT MATERIALIZED (
    SELECT 'wh_outbox' AS source_table, w.message_id, w.stream_id, w.message_type::text, w.destination::text,
           NULL::text AS handler_name, NULL::text AS perspective_name, NULL::uuid AS event_id, w.status, w.attempts,
           NULL::int AS failures, w.error, w.failure_reason, w.instance_id, w.lease_expiry, w.scheduled_for,
           w.created_at, w.processed_at, w.partition_number, w.coalesce_group,
           w.metadata, w.attempts AS tries, w.scope ->> 't' AS tenant, false AS state_missing, w.emission_position
    FROM outbox_part AS w
    WHERE w.processed_at IS NULL
      AND ($type_patterns::text[] IS NULL OR type_is_like(w.message_type, $type_patterns))
      AND ($wanted_values::jsonb IS NULL OR holds_for_each($wanted_values, outbox_message_has_value(w)))
)
