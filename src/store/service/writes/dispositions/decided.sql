-- The columns of a decision that the service's functions do not write. The functions report nothing, so this covers
-- only rows that reached the expected status. If only the service can put inbox messages back, a requested retry
-- (disposition 1) resets the recovery attempts, because a dead letter with none left would be held immediately.
WITH given AS MATERIALIZED (
    SELECT d.dead_letter_id AS id, jsonb_build_object(
        'recovery_attempts', CASE WHEN $follows_message AND $disposition = 1
            AND d.source_table IN ('wh_inbox', 'broker') THEN 0 ELSE d.recovery_attempts END,
        'operator_disposition', $disposition::int,
        'operator_actor', $actor::text,
        'operator_notes', coalesce(d.operator_notes || E'\n', '')
            || to_char(now() AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') || ' ' || $actor || ': ' || $note::text
    ) AS image
    FROM wh_dead_letters AS d
    WHERE d.dead_letter_id = ANY ($ids)
      AND d.recovered_at IS NULL
      AND d.recovery_status = $status
)
