-- Like work_rows.sql, for both tables of a split inbox. An image needs every column, also those that this program
-- does not know, so `inbox_rows` cannot serve.
INSERT INTO whizbang_operator.items (operation_id, ordinal, named, source_table, message_id, stream_id, before)
SELECT $operation, item.ordinal, item.id::text, $table_name, item.id, w.stream_id,
       CASE WHEN $is_park THEN without_saved_body(whole.image, item.id, $table_name, $service) ELSE whole.image END
FROM unnest($ordinals::int[], $keys::uuid[]) AS item (ordinal, id)
CROSS JOIN LATERAL (SELECT * FROM wh_inbox AS w WHERE w.message_id = item.id OFFSET 0) AS w
CROSS JOIN LATERAL (
    SELECT to_jsonb(w) || coalesce((SELECT to_jsonb(s) FROM wh_inbox_state AS s WHERE s.message_id = item.id), '{}')
           || CASE WHEN w.scope = 'null' THEN '{"json_nulls": ["scope"]}'::jsonb ELSE '{}' END AS image
    OFFSET 0
) AS whole
