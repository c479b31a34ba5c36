-- Images of exported dead letters. With $hold, unsettled ones are held, because the table's trigger notifies every
-- instance of the service, which would then recover them.
WITH given AS (
    SELECT r.dead_letter_id AS id, to_jsonb(r) || CASE
        WHEN $hold AND r.recovered_at IS NULL AND r.recovery_status NOT IN (3, 4) AND r.operator_disposition <> 3
        THEN jsonb_build_object(
            'recovery_status', 2, 'operator_disposition', 2, 'next_recovery_at', NULL, 'operator_actor', $actor::text,
            'operator_notes', coalesce(r.operator_notes || E'\n', '')
                || to_char(now() AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') || ' ' || $actor || ': '
                    || $note::text)
        ELSE '{}'
    END AS image
    FROM unnest($lines::text[]) AS l (line)
    CROSS JOIN LATERAL json_populate_record(NULL::wh_dead_letters, l.line::json) AS r
)
