-- Selects the rows on which a park of their whole stream still stands, in the order of parking.
SELECT $operation::uuid AS operation_id, row_number() OVER (ORDER BY p.operation_id, p.ordinal)::int - 1 AS ordinal,
       p.message_id AS id,
       wh_table_name(p.source_table) AS source_table,
       p.message_id, p.stream_id
FROM (
    SELECT DISTINCT ON (c.source_table, c.message_id)
        c.operation_id, c.item_ordinal AS ordinal, c.source_table, c.message_id, $stream::text::uuid AS stream_id
    FROM schedule_changes AS c
    CROSS JOIN LATERAL operation_of(c) AS o
    -- An array reaches the scan below the window. A join would be quadratic without statistics.
    WHERE c.message_id = ANY (ARRAY(SELECT i.message_id FROM whizbang_operator.items AS i WHERE i.stream_id = $stream::text::uuid))
      AND c.service = $service AND c.is_standing AND o.selection ->> 'quarantine' = $stream::text
    ORDER BY c.source_table, c.message_id, c.recency
) AS p
