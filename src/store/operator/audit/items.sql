-- The items of an operation in order, including pending members. Row images omit bodies unless requested.
SELECT i.ordinal, i.named, i.source_table, i.message_id, i.dead_letter_id, i.stream_id, i.result, i.code, i.message,
       CASE WHEN $include_bodies THEN i.before ELSE i.before - '{event_data,envelope}'::text[] END AS before,
       CASE WHEN $include_bodies OR jsonb_typeof(i.after) <> 'object' THEN i.after
           ELSE i.after - 'event_data' END AS after
FROM whizbang_operator.items AS i
WHERE i.operation_id = $operation AND ($results::text[] IS NULL OR i.result = ANY ($results))
UNION ALL
SELECT m.ordinal, m.id::text,
       CASE m.source_table WHEN 'wh_perspective_events' THEN 'perspective' ELSE regexp_replace(m.source_table, '^wh_', '') END,
       m.message_id, CASE WHEN m.message_id <> m.id THEN m.id END, m.stream_id, 'pending', NULL, NULL, NULL, NULL
FROM whizbang_operator.members AS m
WHERE m.operation_id = $operation AND ($results::text[] IS NULL OR 'pending' = ANY ($results))
ORDER BY ordinal
LIMIT $limit
