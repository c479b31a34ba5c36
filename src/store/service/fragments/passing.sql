-- The only definition of the dead letter filter. It is planned with the query that follows.
WITH passing AS NOT MATERIALIZED (
    SELECT d.*
    FROM dead_letters_part AS d
    WHERE ($failure_reasons::int[] IS NULL OR d.failure_reason = ANY ($failure_reasons))
      AND ($type_patterns::text[] IS NULL OR d.message_type COLLATE "default" LIKE ANY ($type_patterns)
          -- Only an exact name selects a projection, because released wildcards never did.
          OR replace(d.perspective_name, '_', '\_') = ANY ($type_patterns)
          OR replace(substring(d.perspective_name COLLATE "default" FROM '[^.+]*$'), '_', '\_') = ANY ($type_patterns)
          OR (
          SELECT type_is_like(sent.type, $type_patterns)
          FROM (SELECT sent_type_of(d) OFFSET 0) AS sent (type)
      ))
      AND ($destination_patterns::text[] IS NULL OR d.destination COLLATE "default" LIKE ANY ($destination_patterns))
      AND ($projection_patterns::text[] IS NULL OR d.perspective_name COLLATE "default" LIKE ANY ($projection_patterns))
      AND ($streams::uuid[] IS NULL OR d.stream_id = ANY ($streams)
          OR d.stream_id IS NULL AND is_received(d)
             AND (SELECT s.sent_stream_id FROM dead_letters_as_sent AS s WHERE s.dead_letter_id = d.dead_letter_id)
                 = ANY ($streams))
      AND ($error_patterns::text[] IS NULL OR d.error_text COLLATE "default" LIKE ANY ($error_patterns))
      AND ($error_regexes::text[] IS NULL OR d.error_text COLLATE "default" ~ ANY ($error_regexes))
      AND ($min_attempts::int IS NULL OR d.attempts_when_dlq >= $min_attempts)
      AND ($max_attempts::int IS NULL OR d.attempts_when_dlq <= $max_attempts)
      AND (NOT $never_attempted OR d.attempts_when_dlq = 0)
      AND ($older_than::timestamptz IS NULL OR d.dead_lettered_at < $older_than)
      AND ($newer_than::timestamptz IS NULL OR d.dead_lettered_at > $newer_than)
      AND ($wanted_values::jsonb IS NULL OR NOT EXISTS (
          SELECT FROM jsonb_to_recordset($wanted_values) AS wanted (path text[], value text)
          CROSS JOIN LATERAL (SELECT dead_letter_scope(d) AS scope OFFSET 0) AS effective
          WHERE d.metadata #>> wanted.path IS DISTINCT FROM wanted.value
            AND d.envelope -> 'event_data' #>> wanted.path IS DISTINCT FROM wanted.value
            AND d.envelope -> 'metadata' #>> wanted.path IS DISTINCT FROM wanted.value
            AND CASE wanted.path[1] WHEN 'metadata' THEN d.metadata WHEN 'body' THEN d.envelope -> 'event_data' WHEN 'payload' THEN payload_of(d.envelope -> 'event_data') END
                #>> wanted.path[2:] IS DISTINCT FROM wanted.value
            AND CASE wanted.path[1] WHEN 'metadata' THEN d.envelope -> 'metadata' END
                #>> wanted.path[2:] IS DISTINCT FROM wanted.value
            AND effective.scope #>> wanted.path IS DISTINCT FROM wanted.value
            AND CASE wanted.path[1] WHEN 'scope' THEN effective.scope END #>> wanted.path[2:] IS DISTINCT FROM wanted.value
      ))
      AND ($tables::text[] IS NULL OR d.source_table = ANY ($tables))
      AND ($stored_statuses::int[] IS NULL AND $named_statuses::text[] IS NULL
           OR $stored_statuses IS NOT NULL AND d.recovery_status = ANY ($stored_statuses)
           OR $named_statuses IS NOT NULL AND has_named_status(d, $named_statuses))
      AND ($generations::text[] IS NULL OR d.generation = ANY ($generations))
      AND ($admitted_ids::uuid[] IS NULL OR d.dead_letter_id = ANY ($admitted_ids))
      AND ($excluded_type_patterns::text[] IS NULL OR (
          SELECT (type_is_like(d.message_type, $excluded_type_patterns) OR type_is_like(sent.type,
              $excluded_type_patterns) OR type_is_like(d.perspective_name, $excluded_type_patterns)
                  OR $exclude_unknown::boolean AND d.perspective_name IS NULL
                      AND is_unknown_type(sent.type)) IS NOT TRUE
          FROM (SELECT sent_type_of(d) OFFSET 0) AS sent (type)
      ))
      AND ($excluded_tenants::text[] IS NULL
           OR coalesce(dead_letter_scope(d) ->> 't' <> ALL ($excluded_tenants), NOT $exclude_unknown))
)
