-- The before-images of older dead letters that the service settled when their messages were promoted.
SELECT other.image
FROM unnest($ordinals::int[]) AS item (ordinal)
CROSS JOIN LATERAL item_at($operation, item.ordinal) AS i
CROSS JOIN LATERAL jsonb_array_elements(i.after -> 'others') AS other (image)
WHERE i.message_id = ANY ($messages)
