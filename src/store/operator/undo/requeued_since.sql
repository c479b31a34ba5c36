-- For each stream, the latest operation that has requeued messages there since this one, and was not undone.
SELECT stream.id, later.operation_id
FROM unnest($streams::uuid[]) AS stream (id)
CROSS JOIN LATERAL (
    SELECT o.operation_id
    FROM (
        -- Without the OFFSET, the planner may read all newer items for each stream, such as those of the undo itself.
        SELECT DISTINCT i.operation_id
        FROM (SELECT i.operation_id, i.result FROM whizbang_operator.items AS i WHERE i.stream_id = stream.id OFFSET 0) AS i
        WHERE i.operation_id > $operation AND i.result IN ('done', 'pending')
    ) AS i
    JOIN whizbang_operator.operations AS o ON o.operation_id = i.operation_id
    WHERE revives_dead_letters(o)
      AND NOT EXISTS (
          SELECT FROM whizbang_operator.operations AS u
          WHERE is_undo_of(u, o.operation_id) AND u.done > 0
      )
    ORDER BY o.operation_id DESC
    LIMIT 1
) AS later
