-- Lists the dead letters that the service recovers automatically, soonest first. This is the condition of
-- fetch_dead_letters_due (facts §3.1) without the time check. A dead letter with no retry time is due from its
-- creation, or immediately if that is in the future.
SELECT due.at AS due_at,
       dead_letter_columns(d), d.stream_id, d.message_type,
       error_start(d.error_text) AS error_text
FROM passing AS d
CROSS JOIN LATERAL (
    SELECT coalesce(d.next_recovery_at, CASE WHEN d.dead_lettered_at > now() THEN '-infinity' ELSE d.dead_lettered_at END) AS at
) AS due
WHERE is_fetchable(d) AND NOT is_back_in_queue(d)
  AND ($after_time::timestamptz IS NULL OR due.at >= $after_time)
  AND ($after_time::timestamptz IS NULL OR (due.at, d.dead_letter_id) > ($after_time, $after_id::uuid)
       OR ($inclusive AND d.dead_letter_id = $after_id))
ORDER BY due.at, d.dead_letter_id
LIMIT $limit
