-- The ids that the tour uses: the row that the incident's first park is about, and its stream.
SELECT i.message_id AS parked_message, i.stream_id AS parked_stream
FROM whizbang_operator.operations AS o JOIN whizbang_operator.items AS i USING (operation_id)
WHERE o.action = 'park' AND i.result = 'done'
ORDER BY o.started_at LIMIT 1
