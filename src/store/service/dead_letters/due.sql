-- Lists the dead letters that the service recovers by itself, soonest first. This is the condition of
-- fetch_dead_letters_due (facts §3.1) without the time check. A dead letter with no retry time is due from its death,
-- or immediately if that is in the future.
-- $18 after this due time (null: from the start)  $19 .. this id  $20 inclusive  $21 limit
-- $22 length of the error text  $23 status 1 means that the message is back in its queue (facts §6.31)
SELECT due.at AS due_at,
       d.dead_letter_id, d.source_table, d.source_id, d.stream_id, d.message_type, d.destination, d.perspective_name,
       d.failure_reason, left(d.error_text, $22) AS error_text, d.attempts_when_dlq AS attempts,
       d.dead_lettered_at, d.dead_lettered_by, d.recovery_status, d.recovery_attempts, d.next_recovery_at,
       d.recovered_at, d.generation, d.operator_disposition AS disposition, d.error_fingerprint::text
FROM passing AS d
CROSS JOIN LATERAL (
    SELECT coalesce(d.next_recovery_at, CASE WHEN d.dead_lettered_at > now() THEN '-infinity' ELSE d.dead_lettered_at END) AS at
) AS due
WHERE d.recovered_at IS NULL
  AND (d.recovery_status = 0 OR d.recovery_status = 1 AND NOT $23)
  AND d.operator_disposition NOT IN (2, 3)
  AND ($18::timestamptz IS NULL OR due.at >= $18)
  AND ($18::timestamptz IS NULL OR (due.at, d.dead_letter_id) > ($18, $19::uuid)
       OR ($20 AND d.dead_letter_id = $19))
ORDER BY due.at, d.dead_letter_id
LIMIT $21
