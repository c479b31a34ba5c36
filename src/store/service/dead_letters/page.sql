-- Follows passing.sql, and defines `page`: the keys of a page of dead letters by time. Their ids don't tell the time,
-- because the service gives some of them random ids (facts §1.9). The time has no index, so this scans the table.
, page AS NOT MATERIALIZED (
    SELECT place.at, place.id
    FROM passing AS d
    CROSS JOIN LATERAL (SELECT d.dead_lettered_at, d.dead_letter_id) AS place (at, id)
    WHERE $after_id::uuid IS NULL
       OR continues_page((place.at, place.id), ($after_time::timestamptz, $after_id), $newest_first)
       OR $inclusive AND (place.at, place.id) = ($after_time, $after_id)
    ORDER BY CASE WHEN $newest_first THEN place.at END DESC, CASE
        WHEN $newest_first THEN place.id END DESC, place.at, place.id
    LIMIT $limit
)
