-- What is known about the deliveries of each message. An event that a service sends to itself has no origin.
SELECT asked.id, e.stream_id, e.has_body IS TRUE AS has_body,
       e.origin_service_id IS NOT NULL OR seen.first_seen_at IS NOT NULL AS was_received,
       (SELECT w.processed_at IS NULL FROM inbox_rows AS w WHERE w.message_id = asked.id) IS TRUE
           OR lock_waiter_of(asked.id) IS NOT NULL AS is_queued,
       letters.dead_letter_id, redelivery.at AS redelivered_at,
       greatest(e.created_at, letters.last_recovery_at, redelivery.at) AS delivered_at
FROM unnest($ids::uuid[]) WITH ORDINALITY AS asked (id, place)
LEFT JOIN LATERAL (
    SELECT e.stream_id, e.created_at, e.origin_service_id, NOT lacks_body(asked.id) AS has_body
    FROM event_rows AS e WHERE e.event_id = asked.id
    OFFSET 0
) AS e ON true
LEFT JOIN LATERAL (SELECT k.first_seen_at FROM wh_message_deduplication AS k WHERE k.message_id = asked.id OFFSET 0) AS seen ON true
CROSS JOIN LATERAL (
    SELECT (array_agg(d.dead_letter_id ORDER BY d.dead_lettered_at DESC) FILTER (WHERE stands_for_message(d)))[1] AS dead_letter_id,
           max(d.last_recovery_at) AS last_recovery_at
    FROM wh_dead_letters AS d
    WHERE d.source_table IN ('wh_inbox', 'broker') AND d.source_id = asked.id
) AS letters
CROSS JOIN LATERAL (
    SELECT max(coalesce(o.settled_at, now())) AS at
    FROM recorded_items AS i
    JOIN recorded_operations AS o ON o.operation_id = i.operation_id
    WHERE i.message_id = asked.id AND i.result = 'done' AND o.action = 'redeliver' AND o.service = $service
) AS redelivery
ORDER BY asked.place
