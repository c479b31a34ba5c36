-- Defines `passing`: the dead letters that pass a filter. A null parameter turns its condition off.
-- `dead_letters_part` is the whole table, unless a report reads only a part of a very large one.
WITH passing AS NOT MATERIALIZED (
    SELECT d.*
    FROM dead_letters_part AS d
    WHERE ($failure_reasons::int[] IS NULL OR d.failure_reason = ANY ($failure_reasons))
      AND ($type_patterns::text[] IS NULL OR has_type(d, $type_patterns))
      AND ($destination_patterns::text[] IS NULL OR d.destination COLLATE "default" LIKE ANY ($destination_patterns))
      AND ($projection_patterns::text[] IS NULL OR d.perspective_name COLLATE "default" LIKE ANY ($projection_patterns))
      AND ($streams::uuid[] IS NULL OR is_in_streams(d, $streams))
      AND ($error_patterns::text[] IS NULL OR d.error_text COLLATE "default" LIKE ANY ($error_patterns))
      AND ($error_regexes::text[] IS NULL OR d.error_text COLLATE "default" ~ ANY ($error_regexes))
      AND ($min_attempts::int IS NULL OR d.attempts_when_dlq >= $min_attempts)
      AND ($max_attempts::int IS NULL OR d.attempts_when_dlq <= $max_attempts)
      AND (NOT $never_attempted OR d.attempts_when_dlq = 0)
      AND ($older_than::timestamptz IS NULL OR d.dead_lettered_at < $older_than)
      AND ($newer_than::timestamptz IS NULL OR d.dead_lettered_at > $newer_than)
      AND ($wanted_values::jsonb IS NULL OR holds_for_each($wanted_values, dead_letter_has_value(d)))
      AND ($tables::text[] IS NULL OR d.source_table = ANY ($tables))
      AND ($status_names::text[] IS NULL OR has_named_status(d, $statuses::text[], $status_names)
           OR has_recorded_status(d, $recovery_statuses::int[], $status_names))
      AND ($generations::text[] IS NULL OR d.generation = ANY ($generations))
      -- Those that meet the conditions on signatures and verdicts, which verdict_filter/mod.rs evaluates.
      AND ($admitted_ids::uuid[] IS NULL OR d.dead_letter_id = ANY ($admitted_ids))
      AND ($excluded_type_patterns::text[] IS NULL
           OR NOT has_excluded_type(d, $excluded_type_patterns, $exclude_unknown))
      AND ($excluded_tenants::text[] IS NULL
           OR NOT is_excluded_tenant(dead_letter_scope(d) ->> 't', $excluded_tenants, $exclude_unknown))
)
