-- The columns that the before-images of all these items have; an image from before an upgrade of the service has fewer.
SELECT pair.key
FROM whizbang_operator.items AS i
CROSS JOIN LATERAL jsonb_object_keys(i.before) AS pair (key)
WHERE i.operation_id = $operation AND i.ordinal = ANY ($ordinals) AND i.before IS NOT NULL
GROUP BY pair.key
HAVING count(*) = (
    SELECT count(*)
    FROM whizbang_operator.items AS i
    WHERE i.operation_id = $operation AND i.ordinal = ANY ($ordinals) AND i.before IS NOT NULL
)
