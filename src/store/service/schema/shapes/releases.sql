-- The items of this service's changes that can let old messages run.
SELECT i.message_id, i.stream_id, o.action,
       coalesce(o.settled_at, (
           -- Unfinished changes count from their last progress. They share that time, so that it is read only once.
           SELECT max(a.recorded_at)
           FROM whizbang_operator.operations AS unfinished
           JOIN whizbang_operator.audit AS a ON a.operation_id = unfinished.operation_id
           WHERE unfinished.settled_at IS NULL AND frees_messages(unfinished)
       )) AS at
FROM whizbang_operator.items AS i
CROSS JOIN LATERAL operation_of(i) AS o
WHERE i.result = 'done' AND frees_messages(o) AND NOT sets_retry_time(o) AND o.service = ANY (current_schemas(false))
