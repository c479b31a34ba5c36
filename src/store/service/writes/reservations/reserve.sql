-- Saves the state of dead letters in their members, and returns their new notes. Skips those that are given up, recovered
-- or recovering, and people's holds, which a reservation would hide. The range is for the planner, as in unreserve.sql.
UPDATE whizbang_operator.members AS m
SET reserved = jsonb_build_object(
    'recovery_status', d.recovery_status, 'operator_disposition', d.operator_disposition, 'next_recovery_at', d.next_recovery_at,
    'operator_actor', d.operator_actor, 'operator_notes', d.operator_notes, 'notes_since', d.notes_since)
FROM (
    SELECT d.*, append_note(d, $actor, $note) AS notes_since
    FROM wh_dead_letters AS d
    WHERE d.dead_letter_id = ANY ($locked_dead_letters)
      AND d.recovered_at IS NULL AND has_recovery_status(d, 'pending', 'held')
      AND has_disposition(d, 'none', 'retry-now', 'hold-indefinitely')
      AND NOT is_held_indefinitely(d) AND NOT is_held_until_deploy(d) AND NOT is_held_in_library(d)
) AS d
WHERE m.operation_id = $operation AND m.ordinal = ANY ($ordinals) AND m.ordinal BETWEEN $first_ordinal AND $last_ordinal
  AND m.id = d.dead_letter_id
RETURNING d.dead_letter_id AS id, d.notes_since AS notes
