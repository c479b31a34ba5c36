-- The latest confirmed compensation of each saga that was compensated recently, or is among those given.
SELECT DISTINCT ON (r.saga_id)
       r.saga_id, r.changed_at AS confirmed_at, o.parameters #>> '{facts,amount}' AS amount,
       o.parameters #>> '{facts,currency}' AS currency,
       CASE WHEN jsonb_typeof(o.parameters -> 'undoes') = 'array'
            THEN ARRAY(SELECT jsonb_array_elements_text(o.parameters -> 'undoes'))
            ELSE '{}'
       END AS steps_done_before
FROM whizbang_operator.repairs AS r
JOIN whizbang_operator.operations AS o ON o.operation_id = r.operation_id
WHERE r.service = $service AND r.saga = $saga AND r.action = 'compensate' AND r.state = 'done'
  AND (r.changed_at > $since OR r.saga_id = ANY ($saga_ids))
ORDER BY r.saga_id, r.changed_at DESC
