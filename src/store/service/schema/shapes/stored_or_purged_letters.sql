-- The dead letters, including those of `purged_letters`.
SELECT d.dead_letter_id, d.source_id, d.source_table::text, d.dead_lettered_at, d.error_text, d.recovery_status,
       d.last_recovery_at, d.recovered_at, d.operator_disposition, d.operator_notes, d.destination::text, false AS is_purged
FROM wh_dead_letters AS d
UNION ALL
SELECT purged.*, true FROM purged_letters AS purged
