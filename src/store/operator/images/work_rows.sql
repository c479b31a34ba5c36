-- Records work rows as the before-images of items. A JSON null scope and an SQL NULL look the same in JSON, so
-- json_nulls distinguishes them.
INSERT INTO whizbang_operator.items (operation_id, ordinal, named, source_table, message_id, stream_id, before)
SELECT $operation, row.ordinal, row.id::text, $table_name, row.id, row.stream_id,
       CASE WHEN $is_park THEN without_saved_body(row.image, row.id, $table_name, $service) ELSE row.image END
FROM (SELECT NULL::jsonb AS scope) AS absent
CROSS JOIN LATERAL (
    SELECT item.ordinal, item.id, w.stream_id,
           to_jsonb(w) || CASE WHEN scope = 'null' THEN '{"json_nulls": ["scope"]}'::jsonb ELSE '{}' END AS image
    FROM unnest($ordinals::int[], $keys::uuid[]) AS item (ordinal, id)
    CROSS JOIN LATERAL (SELECT * FROM {table} AS w WHERE w.{key} = item.id OFFSET 0) AS w
    OFFSET 0
) AS row
