-- Items whose events came into the event store after the messages had died: the service's recovery put them there.
SELECT i.ordinal
FROM unnest($ordinals::int[]) AS item (ordinal)
CROSS JOIN LATERAL item_at($operation, item.ordinal) AS i
WHERE (SELECT e.created_at FROM wh_event_store AS e
       WHERE e.event_id = row_id_of(i))
      > (i.before ->> 'dead_lettered_at')::timestamptz
