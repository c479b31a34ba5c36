-- Resolves a stream, message or dead letter id to a stream, using only primary keys and stream indexes.
SELECT
    EXISTS (SELECT FROM wh_active_streams AS a WHERE a.stream_id = $id)
        OR EXISTS (SELECT FROM perspective_rows AS p WHERE p.stream_id = $id)
        OR EXISTS (SELECT FROM wh_event_store AS e WHERE e.stream_id = $id)
        OR EXISTS (SELECT FROM wh_dead_letters AS d WHERE d.stream_id = $id)
        OR EXISTS (SELECT FROM outbox_rows AS o WHERE o.stream_id = $id AND o.scheduled_for IS NOT NULL) AS is_stream,
    found.source_table, found.stream_id, found.message_id, found.dead_letter_id,
    (SELECT count(*) FROM wh_dead_letters AS d WHERE d.stream_id = coalesce(found.stream_id, $id)
     AND stands_for_message(d)) AS dead_letters
FROM (SELECT) AS one
LEFT JOIN LATERAL (
    SELECT 'wh_outbox' AS source_table, o.stream_id, o.message_id, NULL::uuid AS dead_letter_id
    FROM outbox_rows AS o WHERE o.message_id = $id
    UNION ALL
    SELECT 'wh_inbox', i.stream_id, i.message_id, NULL FROM inbox_rows AS i WHERE i.message_id = $id
    UNION ALL
    SELECT 'wh_inbox', w.stream_id, w.parked_message_id, NULL FROM lock_waiters AS w WHERE w.parked_message_id = $id
    UNION ALL
    SELECT 'wh_perspective_events', p.stream_id, p.event_work_id, NULL
    FROM perspective_rows AS p WHERE p.event_work_id = $id
    UNION ALL
    SELECT d.source_table, d.stream_id, d.source_id, d.dead_letter_id
    FROM wh_dead_letters AS d WHERE d.dead_letter_id = $id
    UNION ALL
    SELECT 'wh_event_store', e.stream_id, e.event_id, NULL FROM wh_event_store AS e WHERE e.event_id = $id
    LIMIT 1
) AS found ON true
