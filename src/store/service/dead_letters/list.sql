-- Lists dead letters by time. Their ids don't tell it, because the service gives some of them random ids (facts §1.9).
-- The time has no index, so the page is chosen by the keys alone, and only its rows are read in full.
-- $23 after this time  $24 and this id  $25 inclusive  $26 limit  $27 newest first
-- $28 sort by the id alone
SELECT d.dead_letter_id, d.source_table, d.source_id, coalesce(d.sent_stream_id, d.stream_id) AS stream_id, d.sent_type AS message_type,
       d.destination, d.perspective_name,
       d.failure_reason, error_start(d.error_text) AS error_text, d.attempts_when_dlq AS attempts,
       d.dead_lettered_at, d.dead_lettered_by, d.recovery_status, d.recovery_attempts, d.next_recovery_at,
       d.recovered_at, d.generation, d.operator_disposition AS disposition,
       is_detached(d) AS is_detached, successor_of(d) AS replaced_by, d.error_fingerprint::text
FROM (
    SELECT place.at, place.id
    FROM passing AS d
    CROSS JOIN LATERAL (SELECT CASE WHEN $28::boolean THEN '-infinity' ELSE d.dead_lettered_at END, d.dead_letter_id) AS place (at, id)
    WHERE $24::uuid IS NULL
       OR CASE WHEN $27 THEN (place.at, place.id) < ($23::timestamptz, $24) ELSE (place.at, place.id) > ($23, $24) END
       OR $25 AND (place.at, place.id) = ($23, $24)
    ORDER BY CASE WHEN $27 THEN place.at END DESC, CASE WHEN $27 THEN place.id END DESC, place.at, place.id
    LIMIT $26
) AS page
CROSS JOIN LATERAL (SELECT * FROM dead_letters_as_sent AS d WHERE d.dead_letter_id = page.id OFFSET 0) AS d
ORDER BY CASE WHEN $27 THEN page.at END DESC, CASE WHEN $27 THEN page.id END DESC, page.at, page.id
