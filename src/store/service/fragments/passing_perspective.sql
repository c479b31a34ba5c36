-- The unprocessed perspective events that pass a filter. It is planned with the query that follows.
--
-- The perspective stands in for the message type.
-- Metadata and body come from the event, which the planner skips unless they are needed.
WITH passing AS NOT MATERIALIZED (
    SELECT 'wh_perspective_events' AS source_table, w.event_work_id AS message_id, w.stream_id,
           NULL::text AS message_type, NULL::text AS destination,
           NULL::text AS handler_name, w.perspective_name::text, w.event_id, w.status, w.attempts,
           w.failures, w.error, w.failure_reason, w.instance_id, w.lease_expiry, w.scheduled_for,
           w.created_at, w.processed_at, w.partition_number, NULL::text AS coalesce_group,
           NULL::jsonb AS metadata, w.tries, e.scope ->> 't' AS tenant, false AS state_missing
    FROM perspective_rows AS w
    LEFT JOIN events AS e ON e.event_id = w.event_id
    WHERE w.processed_at IS NULL
      AND ($min_attempts::int IS NULL OR w.tries >= $min_attempts)
      AND ($failure_reasons::int[] IS NULL OR w.failure_reason = ANY ($failure_reasons))
      AND ($type_patterns::text[] IS NULL OR w.perspective_name COLLATE "default" LIKE ANY ($type_patterns)
          OR split_part(w.perspective_name COLLATE "default", ',', 1) LIKE ANY ($type_patterns)
          OR split_part(translate(split_part(w.perspective_name COLLATE "default", ',', 1), '+', '.'), '.',
                        -1) LIKE ANY ($type_patterns))
      AND $destination_patterns::text[] IS NULL
      AND ($projection_patterns::text[] IS NULL OR w.perspective_name COLLATE "default" LIKE ANY ($projection_patterns))
      AND ($streams::uuid[] IS NULL OR w.stream_id = ANY ($streams))
      AND ($error_patterns::text[] IS NULL OR w.error COLLATE "default" LIKE ANY ($error_patterns))
      AND ($error_regexes::text[] IS NULL OR w.error COLLATE "default" ~ ANY ($error_regexes))
      AND ($max_attempts::int IS NULL OR w.tries <= $max_attempts)
      AND (NOT $never_attempted OR w.attempts = 0)
      AND ($older_than::timestamptz IS NULL OR w.created_at < $older_than)
      AND ($newer_than::timestamptz IS NULL OR w.created_at > $newer_than)
      AND ($wanted_values::jsonb IS NULL OR NOT EXISTS (
          SELECT FROM jsonb_to_recordset($wanted_values) AS wanted (path text[], value text)
          WHERE e.metadata #>> wanted.path IS DISTINCT FROM wanted.value
            AND e.scope #>> wanted.path IS DISTINCT FROM wanted.value
            AND e.event_data #>> wanted.path IS DISTINCT FROM wanted.value
            AND CASE wanted.path[1] WHEN 'metadata' THEN e.metadata WHEN 'scope' THEN e.scope WHEN 'body' THEN e.event_data WHEN 'payload' THEN e.event_data END
                #>> wanted.path[2:] IS DISTINCT FROM wanted.value
      ))
      AND ($tables::text[] IS NULL OR 'wh_perspective_events' = ANY ($tables))
      AND $handler_patterns::text[] IS NULL
      AND (NOT $failed_only OR has_failed(w) AND w.scheduled_for IS NOT NULL)
      AND ($admitted_keys::text[] IS NULL OR 'wh_perspective_events ' || w.event_work_id = ANY ($admitted_keys))
      AND ($excluded_type_patterns::text[] IS NULL OR (type_is_like(w.perspective_name, $excluded_type_patterns)
          OR $exclude_unknown::boolean AND is_unknown_type(w.perspective_name)) IS NOT TRUE)
      AND ($excluded_tenants::text[] IS NULL
           OR coalesce(e.scope ->> 't' <> ALL ($excluded_tenants), NOT $exclude_unknown))
)
