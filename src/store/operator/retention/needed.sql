-- Items whose images an unpark, replay or undo may still need, because their messages are in a work table or are dead
-- and unrecovered.
SELECT i.operation_id, i.chunk, i.ordinal
FROM unnest($operations::uuid[], $chunks::int[]) AS part (id, chunk)
CROSS JOIN LATERAL (
    -- Two queries, because no index serves both cases.
    SELECT i.* FROM whizbang_operator.items AS i WHERE i.operation_id = part.id AND i.chunk = part.chunk
    UNION ALL
    SELECT i.* FROM whizbang_operator.items AS i
    WHERE i.operation_id = part.id AND i.chunk IS NULL AND part.chunk IS NULL
) AS i
CROSS JOIN LATERAL (
    SELECT ARRAY[i.message_id, (i.after ->> 'message_id')::uuid] AS ids
) AS message
WHERE has_images(i)
  AND coalesce(
      (SELECT true FROM outbox_rows AS w WHERE w.message_id = ANY (message.ids) LIMIT 1),
      (SELECT true FROM inbox_rows AS w WHERE w.message_id = ANY (message.ids) LIMIT 1),
      (SELECT true FROM perspective_rows AS w WHERE w.event_work_id = i.message_id LIMIT 1),
      (SELECT true FROM wh_dead_letters AS d WHERE d.dead_letter_id = i.dead_letter_id AND d.recovered_at IS NULL),
      (SELECT true FROM wh_dead_letters AS d
       WHERE d.source_table = ANY (source_tables())
         AND d.source_id = i.message_id AND d.recovered_at IS NULL
       LIMIT 1)
  )
