-- The new dead letters of a promote, each with the recorded row that it was made of. The table is compared too, because
-- one message id can be in two of them (facts §6.24).
WITH promoted AS NOT MATERIALIZED (
    SELECT d.*, i.before
    FROM unnest($dead_letters::uuid[]) AS item (dead_letter_id)
    CROSS JOIN LATERAL dead_letter_by_id(item.dead_letter_id) AS d
    -- The statistics don't know the running operation, so the planner would take it for one with a single item.
    CROSS JOIN LATERAL (SELECT * FROM whizbang_operator.items AS i WHERE i.message_id = d.source_id OFFSET 0) AS i
    WHERE i.operation_id = $operation AND d.source_table = wh_table_name(i.source_table)
)
