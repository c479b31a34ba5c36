-- The before-images of an operation's items, with overrides.
WITH given AS MATERIALIZED (
    SELECT (i.before ->> '{key}')::uuid AS id, i.before || item.overrides AS image
    FROM unnest($ordinals::int[], $overrides::jsonb[]) AS item (ordinal, overrides)
    CROSS JOIN LATERAL item_at($operation, item.ordinal) AS i
)
