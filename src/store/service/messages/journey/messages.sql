-- The metadata and hops of the messages in a range of ids, where they contain a text. Events are looked up one by one,
-- because a join would read all bodies.
SELECT m.id, m.headers
FROM (
    SELECT s.event_id AS id,
           (SELECT jsonb_build_array(e.metadata) FROM events AS e WHERE e.event_id = s.event_id) AS headers
    FROM wh_event_store AS s WHERE s.event_id BETWEEN $first_id AND $last_id
    UNION ALL
    SELECT o.message_id, jsonb_build_array(o.metadata, o.event_data -> 'h')
    FROM outbox_rows AS o WHERE o.message_id BETWEEN $first_id AND $last_id
    UNION ALL
    SELECT i.message_id, jsonb_build_array(i.metadata, i.event_data -> 'h')
    FROM inbox_rows AS i WHERE i.message_id BETWEEN $first_id AND $last_id
) AS m
WHERE strpos(lower(m.headers::text COLLATE "C"), lower($escaped_text::text COLLATE "C")) > 0
LIMIT $limit
