-- Like messages.sql, for a range of dead letter ids. Those of projections are found through their events.
SELECT m.id, m.headers
FROM (
    SELECT d.source_id AS id,
           jsonb_build_array(d.envelope -> 'metadata', d.metadata, d.envelope #> '{event_data,h}') AS headers
    FROM wh_dead_letters AS d
    WHERE d.dead_letter_id BETWEEN $first_id AND $last_id AND NOT is_projection_item(d)
) AS m
WHERE strpos(lower(m.headers::text COLLATE "C"), lower($escaped_text::text COLLATE "C")) > 0
LIMIT $limit
