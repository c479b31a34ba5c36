-- Selects the rows parked by a stream's quarantines, in the order of parking. Skips rows that we have
-- rescheduled or moved since. Rows that a release had to leave parked are selected again by the next release.
SELECT $operation::uuid AS operation_id, row_number() OVER (ORDER BY p.operation_id, p.ordinal)::int - 1 AS ordinal,
       p.message_id AS id,
       wh_table_name(p.source_table) AS source_table,
       p.message_id, p.stream_id
FROM (
    SELECT DISTINCT ON (i.source_table, i.message_id)
        o.operation_id, o.selection, i.ordinal, i.source_table, i.message_id, i.stream_id
    FROM whizbang_operator.items AS i
    CROSS JOIN LATERAL operation_of(i) AS o
    WHERE i.stream_id = $stream::text::uuid AND i.result = 'done' AND o.service = $service AND can_end_park(o)
      AND NOT was_undone(i)
    ORDER BY i.source_table, i.message_id, o.settled_at DESC NULLS FIRST, o.operation_id DESC
) AS p
WHERE p.selection ->> 'quarantine' = $stream::text
