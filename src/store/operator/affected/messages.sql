-- The messages of an operation in order, including pending members. A saved row is a work row or a dead letter. The
-- message of an edit is its copy.
SELECT i.ordinal, i.source_table, coalesce(edited.message_id, i.message_id) AS message_id,
       CASE WHEN edited.message_id IS NULL THEN i.dead_letter_id END AS dead_letter_id,
       try_uuid(saved.event_id) AS event_id, i.stream_id, i.result, i.message,
       coalesce(saved.perspective_name, saved.message_type) AS message_type,
       coalesce(saved.scope ->> 't', saved.envelope #>> '{scope,t}', scope_in_hops(saved.envelope #> '{event_data,h}') ->> 't')
           AS tenant,
       CASE WHEN i.result <> 'done' OR has_images(i) THEN (i.after ->> 'later_ran' IN ('yes', 'unknown')) IS TRUE END
           AS may_be_late,
       EXISTS undos_of($operation::uuid, i) AS was_undone
FROM (
    SELECT * FROM whizbang_operator.items AS item
    WHERE item.operation_id = $operation AND item.message_id IS NOT NULL
      AND ($results::text[] IS NULL OR item.result = ANY ($results))
    ORDER BY item.ordinal
    LIMIT $limit
) AS i
LEFT JOIN LATERAL jsonb_to_record(CASE WHEN jsonb_typeof(i.before) = 'object' THEN i.before END)
    AS saved (message_type text, perspective_name text, event_id text, scope jsonb, envelope jsonb) ON true
LEFT JOIN LATERAL (
    SELECT (i.after ->> 'message_id')::uuid AS message_id WHERE i.after ->> 'supersedes_message_id' IS NOT NULL
) AS edited ON true
UNION ALL
SELECT m.ordinal, NULL, m.message_id, nullif(m.id, m.message_id), NULL, m.stream_id, 'pending', NULL, NULL, NULL,
       false, false
FROM whizbang_operator.members AS m
WHERE m.operation_id = $operation AND m.message_id IS NOT NULL
  AND ($results::text[] IS NULL OR 'pending' = ANY ($results))
ORDER BY ordinal
LIMIT $limit
