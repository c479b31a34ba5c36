-- The ids that the tour uses: the row that the incident's first park is about, its stream, and its latest promotion.
WITH change AS (
    SELECT o.operation_id, o.action, o.started_at, i.message_id, i.stream_id
    FROM whizbang_operator.operations AS o JOIN whizbang_operator.items AS i USING (operation_id)
    WHERE i.result = 'done'
)
SELECT park.message_id AS parked_message,
       park.stream_id AS parked_stream,
       (SELECT operation_id FROM change
        WHERE action = 'promote' AND message_id = park.message_id
        ORDER BY started_at DESC LIMIT 1) AS promotion
FROM change AS park
WHERE park.action = 'park' ORDER BY park.started_at LIMIT 1
