-- The unprocessed outbox rows that pass a filter. It is planned with the query that follows.
WITH passing AS NOT MATERIALIZED (
    SELECT 'wh_outbox' AS source_table, w.message_id, w.stream_id, w.message_type::text, w.destination::text,
           NULL::text AS handler_name, NULL::text AS perspective_name, NULL::uuid AS event_id, w.status, w.attempts,
           NULL::int AS failures, w.error, w.failure_reason, w.instance_id, w.lease_expiry, w.scheduled_for,
           w.created_at, w.processed_at, w.partition_number, w.coalesce_group,
           w.metadata, w.attempts AS tries, w.scope ->> 't' AS tenant, false AS state_missing
    FROM outbox_part AS w
    WHERE w.processed_at IS NULL
      AND ($min_attempts::int IS NULL OR w.attempts >= $min_attempts)
      AND ($failure_reasons::int[] IS NULL OR w.failure_reason = ANY ($failure_reasons))
      AND ($type_patterns::text[] IS NULL OR type_is_like(w.message_type, $type_patterns))
      AND ($destination_patterns::text[] IS NULL OR w.destination COLLATE "default" LIKE ANY ($destination_patterns))
      AND $projection_patterns::text[] IS NULL
      AND ($streams::uuid[] IS NULL OR w.stream_id = ANY ($streams))
      AND ($error_patterns::text[] IS NULL OR w.error COLLATE "default" LIKE ANY ($error_patterns))
      AND ($error_regexes::text[] IS NULL OR w.error COLLATE "default" ~ ANY ($error_regexes))
      AND ($max_attempts::int IS NULL OR w.attempts <= $max_attempts)
      AND (NOT $never_attempted OR w.attempts = 0)
      AND ($older_than::timestamptz IS NULL OR w.created_at < $older_than)
      AND ($newer_than::timestamptz IS NULL OR w.created_at > $newer_than)
      AND ($wanted_values::jsonb IS NULL OR NOT EXISTS (
          SELECT FROM jsonb_to_recordset($wanted_values) AS wanted (path text[], value text)
          WHERE w.metadata #>> wanted.path IS DISTINCT FROM wanted.value
            AND CASE WHEN wanted.path = '{envelope_type}' THEN w.envelope_type::text END IS DISTINCT FROM wanted.value
            AND w.scope #>> wanted.path IS DISTINCT FROM wanted.value
            AND w.event_data #>> wanted.path IS DISTINCT FROM wanted.value
            AND CASE wanted.path[1] WHEN 'metadata' THEN w.metadata WHEN 'scope' THEN w.scope WHEN 'body' THEN w.event_data WHEN 'payload' THEN payload_of(w.event_data) END
                #>> wanted.path[2:] IS DISTINCT FROM wanted.value
      ))
      AND ($tables::text[] IS NULL OR 'wh_outbox' = ANY ($tables))
      AND $handler_patterns::text[] IS NULL
      AND (NOT $failed_only OR has_failed(w) AND w.scheduled_for IS NOT NULL)
      AND ($admitted_keys::text[] IS NULL OR 'wh_outbox ' || w.message_id = ANY ($admitted_keys))
      AND ($excluded_type_patterns::text[] IS NULL OR (type_is_like(w.message_type, $excluded_type_patterns)
          OR $exclude_unknown::boolean AND is_unknown_type(w.message_type)) IS NOT TRUE)
      AND ($excluded_tenants::text[] IS NULL
           OR coalesce(w.scope ->> 't' <> ALL ($excluded_tenants), NOT $exclude_unknown))
)
