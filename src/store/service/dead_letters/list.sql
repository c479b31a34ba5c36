-- Lists dead letters by time. Their ids don't tell it, because the service gives some of them random ids (facts §1.9).
-- The time has no index, so the page is chosen by the keys alone, and only its rows are read in full.
SELECT d.dead_letter_id, d.source_table, d.source_id, coalesce(d.sent_stream_id, d.stream_id) AS stream_id, d.sent_type AS message_type,
       d.destination, d.perspective_name,
       d.failure_reason, error_start(d.error_text) AS error_text, d.attempts_when_dlq AS attempts,
       d.dead_lettered_at, d.dead_lettered_by, d.recovery_status, d.recovery_attempts, d.next_recovery_at,
       d.recovered_at, d.generation, d.operator_disposition AS disposition,
       is_detached(d) AS is_detached, successor_of(d) AS replaced_by, d.error_fingerprint::text
FROM (
    SELECT place.at, place.id
    FROM passing AS d
    CROSS JOIN LATERAL (SELECT CASE WHEN $by_id_alone::boolean THEN '-infinity'
                        ELSE d.dead_lettered_at END, d.dead_letter_id) AS place (at, id)
    WHERE $after_id::uuid IS NULL
       OR CASE WHEN $newest_first THEN (place.at, place.id) < ($after_time::timestamptz, $after_id)
           ELSE (place.at, place.id) > ($after_time, $after_id) END
       OR $inclusive AND (place.at, place.id) = ($after_time, $after_id)
    ORDER BY CASE WHEN $newest_first THEN place.at END DESC, CASE
        WHEN $newest_first THEN place.id END DESC, place.at, place.id
    LIMIT $limit
) AS page
CROSS JOIN LATERAL (SELECT * FROM dead_letters_as_sent AS d WHERE d.dead_letter_id = page.id OFFSET 0) AS d
ORDER BY CASE WHEN $newest_first THEN page.at END DESC, CASE WHEN $newest_first THEN page.id END DESC, page.at, page.id
