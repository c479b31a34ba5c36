-- Resolves dead letter or message ids to messages, with every source table from which the same work can run. This CTE
-- is prepended to statements that name it in their `with:` header, and is planned with them. The source tables are
-- listed because the index on (source_table, source_id, ..) starts with that column.
WITH exact AS MATERIALIZED (
    SELECT d.dead_letter_id, d.source_table, d.source_id FROM wh_dead_letters AS d WHERE d.dead_letter_id = ANY ($ids)
), asked AS MATERIALIZED (
    SELECT e.source_table, e.source_id FROM exact AS e
    UNION
    SELECT CASE e.source_table WHEN 'broker' THEN 'wh_inbox' ELSE 'broker' END, e.source_id
    FROM exact AS e
    WHERE is_received(e)
    UNION
    SELECT source.source_table, given.id
    FROM unnest($ids::uuid[]) AS given (id)
    CROSS JOIN unnest(source_tables()) AS source (source_table)
    WHERE NOT EXISTS (SELECT FROM exact AS e WHERE e.dead_letter_id = given.id)
)
