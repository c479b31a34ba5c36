-- Finds the outbox and inbox rows that name one of these sagas. This is a scan, because documents are not indexed.
SELECT named.*, nil_uuid() AS dead_letter_id
FROM (
    SELECT saga_id_at($path, w.event_data, w.metadata) AS saga_id, w.message_id, w.stream_id, 1 AS place, w.created_at AS at
    FROM outbox_rows AS w
    UNION ALL
    SELECT saga_id_at($path, w.event_data, w.metadata), w.message_id, w.stream_id, 2, w.received_at
    FROM inbox_rows AS w
) AS named
WHERE named.saga_id = ANY ($saga_ids)
LIMIT $limit
