-- The messages and dead letters that an action skipped when it last came to them. Operation ids sort by time.
SELECT wanted.id, latest.code, latest.operation_id
FROM unnest($ids::uuid[]) AS wanted (id)
CROSS JOIN LATERAL (
    SELECT i.result, i.code, i.operation_id
    FROM (
        SELECT * FROM readable_items AS i
        WHERE i.dead_letter_id = wanted.id OR i.message_id = wanted.id
        ORDER BY i.operation_id DESC
        OFFSET 0
    ) AS i
    WHERE (SELECT o.action = $action AND o.service = $service FROM readable_operations AS o WHERE o.operation_id = i.operation_id)
    LIMIT 1
) AS latest
WHERE latest.result = 'skipped'
