-- Like messages.sql, for a range of dead letter ids. Those of projections are found through their events.
-- $1 first id  $2 last id  $3 the text, JSON-escaped  $4 limit
SELECT m.id, m.headers
FROM (
    SELECT d.source_id AS id,
           jsonb_build_array(d.envelope -> 'metadata', d.metadata, d.envelope #> '{event_data,h}') AS headers
    FROM wh_dead_letters AS d
    WHERE d.dead_letter_id BETWEEN $1 AND $2 AND d.source_table <> 'wh_perspective_events'
) AS m
WHERE strpos(lower(m.headers::text COLLATE "C"), lower($3::text COLLATE "C")) > 0
LIMIT $4
