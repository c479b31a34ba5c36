-- The items of the changes that can let old messages run. An unfinished change counts from its last record.
SELECT i.message_id, i.stream_id, o.action,
       coalesce(o.settled_at, (SELECT max(a.recorded_at) FROM whizbang_operator.audit AS a WHERE a.operation_id = o.operation_id)) AS at
FROM whizbang_operator.items AS i
CROSS JOIN LATERAL operation_of(i) AS o
WHERE i.result = 'done' AND frees_messages(o)
