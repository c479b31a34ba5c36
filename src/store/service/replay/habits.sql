-- Checks whether inbox messages of these types are events. Types are not indexed, so it samples the newest rows and
-- events. Rows put back by the service's own recovery are left out, because they have lost `is_event` (facts §6.1).
-- $1 message types  $2 size of each sample
WITH sample AS (
    (
        SELECT w.message_type::text AS message_type, w.is_event, w.message_id
        FROM (SELECT * FROM inbox_rows AS w ORDER BY message_id DESC LIMIT $2) AS w
        WHERE w.message_type = ANY ($1) AND w.handler_name NOT IN ('recovered', 'broker-recovered')
    )
    UNION ALL
    (
        SELECT e.event_type::text, true, e.event_id
        FROM (SELECT * FROM wh_event_store ORDER BY event_id DESC LIMIT $2) AS e
        WHERE e.event_type = ANY ($1)
    )
)
SELECT s.message_type, (array_agg(s.is_event ORDER BY s.message_id DESC))[1] AS is_event
FROM sample AS s
GROUP BY s.message_type
