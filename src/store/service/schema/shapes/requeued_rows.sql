-- The unprocessed work rows that were requeued from a dead letter, which they name (facts §6.31).
SELECT w.message_id AS id, w.recovered_from_dead_letter_id AS dead_letter_id FROM outbox_rows AS w WHERE w.processed_at IS NULL
UNION ALL
SELECT w.message_id, w.recovered_from_dead_letter_id FROM inbox_states AS w WHERE w.processed_at IS NULL
UNION ALL
SELECT w.event_work_id, w.recovered_from_dead_letter_id FROM perspective_rows AS w WHERE w.processed_at IS NULL
