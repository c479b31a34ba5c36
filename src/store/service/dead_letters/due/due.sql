-- Lists the dead letters that the service recovers automatically, soonest first. This is the condition of
-- fetch_dead_letters_due (facts §3.1) without the time check. A dead letter with no retry time is due from its creation,
-- or immediately if that is in the future.
SELECT due.at AS due_at,
       d.dead_letter_id, d.source_table, d.source_id, d.stream_id, d.message_type, d.destination, d.perspective_name,
       d.failure_reason, error_start(d.error_text) AS error_text, d.attempts_when_dlq AS attempts,
       d.dead_lettered_at, d.dead_lettered_by, d.recovery_status, d.recovery_attempts, d.next_recovery_at,
       d.recovered_at, d.generation, d.operator_disposition AS disposition,
       is_detached(d) AS is_detached, successor_of(d) AS replaced_by, d.error_fingerprint::text
FROM passing AS d
CROSS JOIN LATERAL (
    SELECT coalesce(d.next_recovery_at, CASE WHEN d.dead_lettered_at > now() THEN '-infinity' ELSE d.dead_lettered_at END) AS at
) AS due
WHERE d.recovered_at IS NULL
  AND (d.recovery_status = 0 OR d.recovery_status = 1 AND NOT $follows_message)
  AND d.operator_disposition NOT IN (2, 3)
  AND ($after_time::timestamptz IS NULL OR due.at >= $after_time)
  AND ($after_time::timestamptz IS NULL OR (due.at, d.dead_letter_id) > ($after_time, $after_id::uuid)
       OR ($inclusive AND d.dead_letter_id = $after_id))
ORDER BY due.at, d.dead_letter_id
LIMIT $limit
