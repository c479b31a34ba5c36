-- Follows a definition of `queued`, and defines `passing`: the work rows that pass a filter. A null parameter turns its
-- condition off. `queued` has already applied the conditions on types and values, which differ between the tables.
, passing AS NOT MATERIALIZED (
    SELECT w.*
    FROM queued AS w
    WHERE (($min_attempts::int IS NULL OR w.tries >= $min_attempts)
           AND ($poison_tries::int[] IS NULL OR w.tries >= value_for_table($poison_tries, w.source_table))
           OR $suspects::uuid[] IS NOT NULL AND w.message_id = ANY ($suspects))
      AND ($max_attempts::int IS NULL OR w.tries <= $max_attempts)
      AND (NOT $never_attempted OR w.attempts = 0)
      AND ($failure_reasons::int[] IS NULL OR w.failure_reason = ANY ($failure_reasons)
           -- A new row has the reason `unknown` too.
           AND (NOT has_reason(w, 'unknown') OR has_failed(w) OR w.error IS NOT NULL OR w.tries > 1))
      AND ($destination_patterns::text[] IS NULL OR w.destination COLLATE "default" LIKE ANY ($destination_patterns))
      AND ($handler_patterns::text[] IS NULL OR w.handler_name COLLATE "default" LIKE ANY ($handler_patterns))
      AND ($projection_patterns::text[] IS NULL OR w.perspective_name COLLATE "default" LIKE ANY ($projection_patterns))
      AND ($streams::uuid[] IS NULL OR w.stream_id = ANY ($streams))
      AND ($error_patterns::text[] IS NULL OR w.error COLLATE "default" LIKE ANY ($error_patterns))
      AND ($error_regexes::text[] IS NULL OR w.error COLLATE "default" ~ ANY ($error_regexes))
      AND ($older_than::timestamptz IS NULL OR w.created_at < $older_than)
      AND ($newer_than::timestamptz IS NULL OR w.created_at > $newer_than)
      AND ($tables::text[] IS NULL OR w.source_table = ANY ($tables))
      AND ($has_failed IS NOT TRUE OR has_failed(w))
      AND (NOT $failed_only OR has_failed(w) AND w.scheduled_for IS NOT NULL)
      -- Those that meet the conditions on signatures and verdicts, which verdict_filter/mod.rs evaluates.
      AND ($admitted_keys::text[] IS NULL OR w.source_table || ' ' || w.message_id = ANY ($admitted_keys))
      AND ($excluded_type_patterns::text[] IS NULL
           OR NOT is_excluded_type(coalesce(w.message_type, w.perspective_name), $excluded_type_patterns, $exclude_unknown))
      AND ($excluded_tenants::text[] IS NULL OR NOT is_excluded_tenant(w.tenant, $excluded_tenants, $exclude_unknown))
)
