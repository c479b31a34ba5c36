-- Selects the rows parked by a stream's quarantines, in the order of parking. Skips rows that we have
-- rescheduled or moved since. Rows that a release had to leave parked are selected again by the next release.
SELECT $operation::uuid AS operation_id, row_number() OVER (ORDER BY p.operation_id, p.ordinal)::int - 1 AS ordinal,
       p.message_id AS id,
       CASE p.source_table WHEN 'perspective' THEN 'wh_perspective_events' ELSE 'wh_' || p.source_table END AS source_table,
       p.message_id, p.stream_id
FROM (
    SELECT DISTINCT ON (i.source_table, i.message_id)
        o.operation_id, o.selection, i.ordinal, i.source_table, i.message_id, i.stream_id
    FROM (
        SELECT DISTINCT i.message_id
        FROM whizbang_operator.operations AS o
        JOIN whizbang_operator.items AS i ON i.operation_id = o.operation_id AND i.result = 'done'
        WHERE o.service = $service AND o.action = 'park' AND o.selection ->> 'quarantine' = $stream::text
    ) AS parked
    JOIN whizbang_operator.items AS i ON i.message_id = parked.message_id AND i.result = 'done'
    JOIN whizbang_operator.operations AS o ON o.operation_id = i.operation_id
    -- As in service/work_rows/parks/latest.sql.
    WHERE o.service = $service AND o.action IN ('park', 'unpark', 'retry', 'promote', 'replay')
      AND (
          SELECT true
          FROM whizbang_operator.operations AS u
          JOIN whizbang_operator.items AS back ON back.operation_id = u.operation_id AND back.ordinal = -1 - i.ordinal
          WHERE u.action = 'undo' AND u.parameters ->> 'operation' = i.operation_id::text AND back.result = 'done'
          LIMIT 1
      ) IS NULL
    ORDER BY i.source_table, i.message_id, o.settled_at DESC NULLS FIRST, o.operation_id DESC
) AS p
WHERE p.selection ->> 'quarantine' = $stream::text
