-- Compares exported dead letters with existing rows of the same id, ignoring columns that operators and recovery change
-- over time.
SELECT r.dead_letter_id, r.source_table, r.source_id, r.stream_id,
       is_unsettled(r) AS open,
       is_fetchable(r) OR is_in_cohort(r) AS may_run,
       is_fetchable(r) AND coalesce(r.next_recovery_at, now()) <= now() AS is_due,
       r.recovered_at IS NOT NULL AS recovered,
       CASE WHEN is_collective(r) THEN (r.envelope ->> 'event_id')::uuid END AS collective_event,
       d.dead_letter_id IS NOT NULL AS there,
       coalesce(to_jsonb(d) - k.changing = to_jsonb(r) - k.changing, false) AS same
FROM unnest($lines::text[]) WITH ORDINALITY AS l (line, ordinal)
CROSS JOIN LATERAL exported_letter(l.line) AS r
CROSS JOIN (
    SELECT '{recovery_status, recovery_attempts, last_recovery_at, next_recovery_at, recovered_at,
             retried_on_generations, operator_disposition, operator_notes, operator_actor, error_fingerprint,
             error_fingerprint_version, stack_id, failure_count, last_failed_at, held_by_operator}'::text[]
) AS k (changing)
LEFT JOIN wh_dead_letters AS d ON d.dead_letter_id = r.dead_letter_id
ORDER BY l.ordinal
