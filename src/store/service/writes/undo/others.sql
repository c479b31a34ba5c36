-- The before-images of older dead letters that the service settled when their messages were promoted.
-- $1 operation  $2 ordinals of its items  $3 the messages
SELECT other.image
FROM unnest($2::int[]) AS item (ordinal)
CROSS JOIN LATERAL (
    SELECT * FROM whizbang_operator.items AS i WHERE i.operation_id = $1 AND i.ordinal = item.ordinal OFFSET 0
) AS i
CROSS JOIN LATERAL jsonb_array_elements(i.after -> 'others') AS other (image)
WHERE i.message_id = ANY ($3)
