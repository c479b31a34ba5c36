-- Finds which ids are streams, using only stream indexes.
SELECT named.id, NULL::uuid AS related, NULL::text AS name
FROM unnest($ids::uuid[]) AS named (id)
WHERE EXISTS (SELECT FROM wh_active_streams AS a WHERE a.stream_id = named.id)
    OR EXISTS (SELECT FROM perspective_rows AS p WHERE p.stream_id = named.id)
    OR EXISTS (SELECT FROM wh_event_store AS e WHERE e.stream_id = named.id)
    OR EXISTS (SELECT FROM outbox_rows AS o WHERE o.stream_id = named.id AND o.scheduled_for IS NOT NULL)
