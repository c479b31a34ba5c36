-- The streams in which a message has arrived during this transaction, and no longer waits in the outbox.
SELECT w.stream_id AS id
FROM outbox_rows AS w
WHERE w.stream_id = ANY ($streams) AND is_in_line(w)
  AND w.created_at > now() AND w.instance_id IS NOT NULL
UNION
SELECT stream.id
FROM unnest($streams::uuid[]) AS stream (id)
CROSS JOIN LATERAL (
    SELECT e.event_id, e.created_at FROM event_rows AS e WHERE e.stream_id = stream.id ORDER BY e.version DESC LIMIT 1
) AS newest
WHERE newest.created_at > now()
  AND (SELECT true FROM outbox_rows AS w WHERE w.message_id = newest.event_id AND is_unprocessed(w)) IS NULL
  -- A received event never was in the outbox.
  AND (SELECT true FROM wh_message_deduplication AS m WHERE m.message_id = newest.event_id) IS NULL
