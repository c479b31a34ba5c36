-- The items of an operation in order, including pending members. Row images omit bodies unless requested.
-- $1 operation  $2 limit  $3 include bodies  $4 results (null: all)
SELECT i.ordinal, i.named, i.source_table, i.message_id, i.dead_letter_id, i.stream_id, i.result, i.code, i.message,
       CASE WHEN $3 THEN i.before ELSE i.before - '{event_data,envelope}'::text[] END AS before,
       CASE WHEN $3 OR jsonb_typeof(i.after) <> 'object' THEN i.after ELSE i.after - 'event_data' END AS after
FROM whizbang_operator.items AS i
WHERE i.operation_id = $1 AND ($4::text[] IS NULL OR i.result = ANY ($4))
UNION ALL
SELECT m.ordinal, m.id::text,
       CASE m.source_table WHEN 'wh_perspective_events' THEN 'perspective' ELSE regexp_replace(m.source_table, '^wh_', '') END,
       m.message_id, CASE WHEN m.message_id <> m.id THEN m.id END, m.stream_id, 'pending', NULL, NULL, NULL, NULL
FROM whizbang_operator.members AS m
WHERE m.operation_id = $1 AND ($4::text[] IS NULL OR 'pending' = ANY ($4))
ORDER BY ordinal
LIMIT $2
