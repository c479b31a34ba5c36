-- Dead letters as recorded by a purge, and whether they can be restored. "fields" lists recorded fields that the table
-- has no column for.
SELECT i.ordinal, i.dead_letter_id, i.source_table, i.message_id, i.stream_id, i.before IS NOT NULL AS kept,
       (i.before ->> 'recovered_at') IS NOT NULL AS recovered,
       CASE WHEN i.before ->> 'perspective_name' = '__collective__' THEN (i.before #>> '{envelope,event_id}')::uuid END AS collective_event,
       i.after -> 'progress' AS progress, i.after -> 'side_effects' AS side_effects,
       EXISTS (SELECT FROM wh_dead_letters AS d WHERE d.dead_letter_id = i.dead_letter_id) AS there,
       ARRAY(
           SELECT jsonb_object_keys(i.before)
           EXCEPT
           SELECT a.attname FROM pg_attribute AS a
           WHERE a.attrelid = 'wh_dead_letters'::regclass AND a.attnum > 0 AND NOT a.attisdropped
       ) AS fields
FROM whizbang_operator.items AS i
JOIN whizbang_operator.operations AS o ON o.operation_id = i.operation_id
WHERE i.operation_id = $purge
  AND i.dead_letter_id = ANY ($dead_letters)
  AND i.result = 'done'
  AND o.action = 'purge'
  AND o.service = $service
