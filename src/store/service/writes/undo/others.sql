-- The before-images of older dead letters that the service settled when their messages were promoted.
SELECT other.image
FROM unnest($ordinals::int[]) AS item (ordinal)
CROSS JOIN LATERAL (
    SELECT * FROM whizbang_operator.items AS i WHERE i.operation_id = $operation AND i.ordinal = item.ordinal OFFSET 0
) AS i
CROSS JOIN LATERAL jsonb_array_elements(i.after -> 'others') AS other (image)
WHERE i.message_id = ANY ($messages)
