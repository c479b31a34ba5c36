-- Whether inbox messages of these types were events, according to the service's latest changes. A promotion has saved a
-- real row, and a replay records the kind only if such a row has shown it. The exclusions are those of habits.sql.
WITH sample AS (
    SELECT i.*, o.action, o.started_at
    FROM (
        SELECT * FROM recorded_operations AS o
        WHERE o.service = $service AND o.action IN ('replay', 'promote') AND o.done > 0
        ORDER BY o.started_at DESC
        LIMIT 200
    ) AS o
    CROSS JOIN LATERAL (SELECT * FROM recorded_items AS i WHERE i.operation_id = o.operation_id LIMIT $sample_size / 10) AS i
    WHERE i.source_table IN ('inbox', 'broker') AND i.result = 'done'
    ORDER BY o.started_at DESC
    LIMIT $sample_size
)
SELECT DISTINCT ON (kind.message_type) kind.message_type, kind.is_event, NULL::int AS flags
FROM sample AS s
CROSS JOIN LATERAL (
    SELECT unversioned_type(s.before ->> 'message_type') AS message_type,
           CASE
               WHEN s.action = 'replay' THEN s.after ->> 'is_event'
               WHEN NOT is_made_up_handler(s.before ->> 'handler_name') AND NOT has_lost_flags(s.message_id)
                   THEN s.before ->> 'is_event'
           END::boolean AS is_event
) AS kind
WHERE kind.message_type = ANY ($types) AND kind.is_event IS NOT NULL
ORDER BY kind.message_type, s.started_at DESC
