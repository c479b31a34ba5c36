-- Saves the state of dead letters in their members, and returns their new notes. Skips those that are held
-- indefinitely, given up, recovered or recovering. The range is for the planner, as in unreserve.sql.
UPDATE whizbang_operator.members AS m
SET reserved = jsonb_build_object(
    'recovery_status', d.recovery_status, 'operator_disposition', d.operator_disposition, 'next_recovery_at', d.next_recovery_at,
    'operator_actor', d.operator_actor, 'operator_notes', d.operator_notes, 'notes_since', d.notes_since)
FROM (
    SELECT d.*, coalesce(d.operator_notes || E'\n', '')
        || to_char(now() AT TIME ZONE 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS"Z"') || ' ' || $actor || ': '
            || $note AS notes_since
    FROM wh_dead_letters AS d
    WHERE d.dead_letter_id = ANY ($locked_dead_letters)
      AND d.recovered_at IS NULL AND d.recovery_status IN (0, 2) AND d.operator_disposition IN (0, 1, 2)
      AND (d.recovery_status, d.operator_disposition) <> (2, 2)
) AS d
WHERE m.operation_id = $operation AND m.ordinal = ANY ($ordinals) AND m.ordinal BETWEEN $first_ordinal AND $last_ordinal
  AND m.id = d.dead_letter_id
RETURNING d.dead_letter_id AS id, d.notes_since AS notes
