-- Compares dead letters with the state in which an operation left them: as recorded, or with one more recovery after a
-- replay. Incidental updates by the service, such as fingerprints (facts §3.1), are ignored. "due" is whether the
-- service would recover the dead letter automatically once it is restored, and "may_run" whether it could, perhaps after
-- a deploy or in a campaign.
SELECT i.ordinal, d.dead_letter_id IS NOT NULL AS here,
       coalesce(changed.columns, '{}')
           || CASE WHEN item.given IS NULL AND i.after -> 'left' IS NULL AND d.dead_letter_id IS NOT NULL AND d.recovered_at IS NULL
                   THEN '{recovered_at}'::text[] ELSE '{}' END AS columns,
       (SELECT is_fetchable(was)
        FROM jsonb_to_record(i.before) AS was (recovered_at text, recovery_status int, operator_disposition int)
       ) IS TRUE AS due,
       (SELECT is_fetchable(was) OR is_in_cohort(was)
        FROM jsonb_to_record(i.before) AS was (recovered_at text, recovery_status int, operator_disposition int)
       ) IS TRUE AS may_run
FROM unnest($ordinals::int[], $assigned_values::jsonb[]) AS item (ordinal, given)
CROSS JOIN LATERAL item_at($operation, item.ordinal) AS i
LEFT JOIN wh_dead_letters AS d ON d.dead_letter_id = i.dead_letter_id
CROSS JOIN LATERAL (
    SELECT coalesce(i.before || item.given, i.after -> 'left', jsonb_build_object(
        'recovery_status', status_code('recovered'), 'recovery_attempts', (i.before ->> 'recovery_attempts')::int + 1))
            AS image
    OFFSET 0
) AS left_as
CROSS JOIN LATERAL (
    SELECT array_agg(expected.key ORDER BY expected.key) AS columns
    FROM jsonb_each(to_jsonb(jsonb_populate_record(NULL::wh_dead_letters, left_as.image))) AS expected
    JOIN jsonb_each(to_jsonb(d)) AS now ON now.key = expected.key
    WHERE jsonb_populate_record(d, left_as.image) *<> d
      AND left_as.image ? expected.key AND now.value IS DISTINCT FROM expected.value
      AND expected.key NOT IN ('error_fingerprint', 'error_fingerprint_version', 'stack_id')
) AS changed
