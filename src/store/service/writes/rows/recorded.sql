-- The before-images of an operation's items, with overrides.
-- $1 operation  $2 ordinals of its items  $3 the overrides of each, by column
WITH given AS MATERIALIZED (
    SELECT (i.before ->> '{key}')::uuid AS id, i.before || item.overrides AS image
    FROM unnest($2::int[], $3::jsonb[]) AS item (ordinal, overrides)
    CROSS JOIN LATERAL (
        SELECT * FROM whizbang_operator.items AS i WHERE i.operation_id = $1 AND i.ordinal = item.ordinal OFFSET 0
    ) AS i
)
