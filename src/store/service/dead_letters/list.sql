-- Lists dead letters by time. Their ids don't tell it, because the service gives some of them random ids (facts §1.9).
-- The time has no index, so the page is chosen by the keys alone, and only its rows are read in full.
SELECT dead_letter_columns(d), coalesce(d.sent_stream_id, d.stream_id) AS stream_id, d.sent_type AS message_type,
       error_start(d.error_text) AS error_text
FROM (
    SELECT place.at, place.id
    FROM passing AS d
    CROSS JOIN LATERAL (SELECT CASE WHEN $by_id_alone::boolean THEN '-infinity'
                        ELSE d.dead_lettered_at END, d.dead_letter_id) AS place (at, id)
    WHERE $after_id::uuid IS NULL
       OR continues_page((place.at, place.id), ($after_time::timestamptz, $after_id), $newest_first)
       OR $inclusive AND (place.at, place.id) = ($after_time, $after_id)
    ORDER BY CASE WHEN $newest_first THEN place.at END DESC, CASE
        WHEN $newest_first THEN place.id END DESC, place.at, place.id
    LIMIT $limit
) AS page
CROSS JOIN LATERAL sent_letter_by_id(page.id) AS d
ORDER BY CASE WHEN $newest_first THEN page.at END DESC, CASE WHEN $newest_first THEN page.id END DESC, page.at, page.id
