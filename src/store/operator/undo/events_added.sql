-- Items whose events came into the event store after the messages had died: the service's recovery put them there.
SELECT i.ordinal
FROM unnest($ordinals::int[]) AS item (ordinal)
CROSS JOIN LATERAL (
    SELECT * FROM whizbang_operator.items AS i WHERE i.operation_id = $operation AND i.ordinal = item.ordinal OFFSET 0
) AS i
WHERE (SELECT e.created_at FROM wh_event_store AS e
       WHERE e.event_id = coalesce((i.after ->> 'message_id')::uuid, i.message_id))
      > (i.before ->> 'dead_lettered_at')::timestamptz
