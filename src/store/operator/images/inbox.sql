-- Like work_rows.sql, for both tables of a split inbox. An image needs every column, also those that this program
-- does not know, so `inbox_rows` cannot serve.
-- $1 operation  $2 ordinals of the items  $3 keys  $4 name of the table
INSERT INTO whizbang_operator.items (operation_id, ordinal, named, source_table, message_id, stream_id, before)
SELECT $1, item.ordinal, item.id::text, $4, item.id, w.stream_id,
       to_jsonb(w) || coalesce(to_jsonb(s), '{}')
       || CASE WHEN w.scope = 'null' THEN '{"json_nulls": ["scope"]}'::jsonb ELSE '{}' END
FROM unnest($2::int[], $3::uuid[]) AS item (ordinal, id)
JOIN wh_inbox AS w ON w.message_id = item.id
LEFT JOIN wh_inbox_state AS s ON s.message_id = w.message_id
