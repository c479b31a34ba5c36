-- Lists dead letters by time. dead_letter_id is a UUIDv7, so the primary key sorts by time.
-- $20 after this id  $21 inclusive  $22 limit  $23 length of the error text  $24 newest first
SELECT d.dead_letter_id, d.source_table, d.source_id, d.stream_id, d.message_type, d.destination, d.perspective_name,
       d.failure_reason, left(d.error_text, $23) AS error_text, d.attempts_when_dlq AS attempts,
       d.dead_lettered_at, d.dead_lettered_by, d.recovery_status, d.recovery_attempts, d.next_recovery_at,
       d.recovered_at, d.generation, d.operator_disposition AS disposition, d.error_fingerprint::text
FROM passing AS d
WHERE $20::uuid IS NULL
   OR CASE WHEN $24 THEN d.dead_letter_id <= $20 ELSE d.dead_letter_id >= $20 END AND ($21 OR d.dead_letter_id <> $20)
ORDER BY CASE WHEN $24 THEN d.dead_letter_id END DESC, d.dead_letter_id
LIMIT $22
