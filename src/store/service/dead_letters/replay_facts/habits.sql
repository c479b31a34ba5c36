-- Checks whether inbox messages of these types are events, and which flags they have if all agree. Types are not
-- indexed, so it samples the newest rows and events. Messages are left out if the service's own recovery made up these
-- columns (facts §6.1), or if one of our replays had to do without them.
WITH sample AS (
    (
        SELECT unversioned_type(w.message_type) AS message_type, w.is_event, w.flags, w.message_id
        FROM (SELECT * FROM inbox_rows AS w ORDER BY message_id DESC LIMIT $sample_size) AS w
        WHERE unversioned_type(w.message_type) = ANY ($types)
          AND NOT is_made_up_handler(w.handler_name)
    )
    UNION ALL
    (
        SELECT unversioned_type(e.event_type), true, e.flags, e.event_id
        FROM (SELECT * FROM event_rows AS e ORDER BY event_id DESC LIMIT $sample_size) AS e
        WHERE unversioned_type(e.event_type) = ANY ($types)
    )
    UNION ALL
    (
        -- These remain when newer events have pushed a rare type out of the sample.
        SELECT unversioned_type(e.event_type), true, e.flags, e.event_id
        FROM unnest($streams::uuid[]) AS stream (id)
        CROSS JOIN LATERAL (SELECT * FROM event_rows AS e WHERE e.stream_id = stream.id ORDER BY e.version DESC LIMIT 100) AS e
        WHERE unversioned_type(e.event_type) = ANY ($types)
    )
)
SELECT s.message_type, (array_agg(s.is_event ORDER BY s.message_id DESC))[1] AS is_event,
       CASE WHEN min(s.flags) = max(s.flags) THEN min(s.flags) END AS flags
FROM (SELECT s.*, row_number() OVER (PARTITION BY s.message_type ORDER BY s.message_id DESC) AS age FROM sample AS s) AS s
WHERE s.age <= 200 AND NOT has_lost_flags(s.message_id)
GROUP BY s.message_type
