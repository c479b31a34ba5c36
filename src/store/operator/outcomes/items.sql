-- An operation's done items that were not undone. A message that it or a later operation has edited is followed to its
-- latest copy, about which the item's dead letter and attempts say nothing.
WITH RECURSIVE edits AS MATERIALIZED (
    SELECT edited.message_id AS original_id, row_id_of(edited) AS copy_id
    FROM whizbang_operator.operations AS o
    JOIN whizbang_operator.operations AS edit
        ON edit.action = 'edit' AND edit.service = o.service AND edit.started_at >= o.started_at
    CROSS JOIN LATERAL (
        SELECT * FROM whizbang_operator.items AS i
        WHERE i.operation_id = edit.operation_id AND i.result = 'done' AND NOT was_undone(i)
        OFFSET 0
    ) AS edited
    WHERE o.operation_id = $operation
), copies AS (
    SELECT original_id, copy_id FROM edits
    UNION
    SELECT copies.original_id, edits.copy_id FROM copies JOIN edits ON edits.original_id = copies.copy_id
), latest AS (
    SELECT DISTINCT ON (original_id) original_id, copy_id
    FROM copies
    WHERE copy_id NOT IN (SELECT original_id FROM edits)
)
SELECT i.ordinal, o.action, o.started_at,
       CASE i.source_table WHEN 'broker' THEN 'wh_inbox' ELSE wh_table_name(i.source_table) END AS queue,
       CASE WHEN o.action = 'edit' THEN row_id_of(i) ELSE i.message_id END AS message_id,
       coalesce(latest.copy_id, i.message_id) AS latest_id, latest.copy_id IS NOT NULL AS is_copy,
       i.before ->> 'message_type' AS message_type,
       CASE WHEN latest.copy_id IS NULL THEN i.dead_letter_id END AS dead_letter_id,
       CASE WHEN latest.copy_id IS NULL
            THEN coalesce(i.dead_letter_id, try_uuid(i.before ->> 'recovered_from_dead_letter_id')) END AS own_letter_id,
       coalesce((i.after ->> 'attempts')::int, (i.before ->> 'attempts')::int, 0) AS attempts,
       was_handed_over(i) AND latest.copy_id IS NULL AS is_left_to_service,
       (i.after ? 'skips_receptors' AND latest.copy_id IS NULL) IS TRUE AS skips_receptors
FROM whizbang_operator.items AS i
JOIN whizbang_operator.operations AS o ON o.operation_id = i.operation_id
LEFT JOIN latest ON latest.original_id = i.message_id
WHERE i.operation_id = $operation AND i.result = 'done' AND i.message_id IS NOT NULL
  AND ($below_ordinal::int IS NULL OR i.ordinal < $below_ordinal)
  AND NOT EXISTS undos_of($operation::uuid, i)
ORDER BY i.ordinal
