-- Lists dead letters by time. dead_letter_id is a UUIDv7, so the primary key sorts by time.
-- $18 after this id  $19 inclusive  $20 limit  $21 length of the error text  $22 newest first
SELECT d.dead_letter_id, d.source_table, d.source_id, d.stream_id, d.message_type, d.destination, d.perspective_name,
       d.failure_reason, left(d.error_text, $21) AS error_text, d.attempts_when_dlq AS attempts,
       d.dead_lettered_at, d.dead_lettered_by, d.recovery_status, d.recovery_attempts, d.next_recovery_at,
       d.recovered_at, d.generation, d.operator_disposition AS disposition, d.error_fingerprint::text
FROM passing AS d
WHERE $18::uuid IS NULL
   OR CASE WHEN $22 THEN d.dead_letter_id <= $18 ELSE d.dead_letter_id >= $18 END AND ($19 OR d.dead_letter_id <> $18)
ORDER BY CASE WHEN $22 THEN d.dead_letter_id END DESC, d.dead_letter_id
LIMIT $20
