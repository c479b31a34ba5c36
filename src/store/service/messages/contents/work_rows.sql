-- Finds queued messages by id. A projection item has the tenant and the payload of its event.
SELECT w.message_id AS id, CASE WHEN w.processed_at IS NULL THEN 'outbox' END AS queue,
       w.message_type::text, w.scope ->> 't' AS tenant, NULL::uuid AS event_id, NULL::text AS event_type,
       CASE WHEN $with_payloads THEN payload_of(w.event_data)::text END AS payload
FROM outbox_rows AS w WHERE w.message_id = ANY ($ids)
UNION ALL
SELECT w.message_id, CASE WHEN w.processed_at IS NULL THEN 'inbox' END,
       w.message_type, w.scope ->> 't', NULL, NULL,
       CASE WHEN $with_payloads THEN payload_of(w.event_data)::text END
FROM inbox_rows AS w WHERE w.message_id = ANY ($ids)
UNION ALL
SELECT w.event_work_id, CASE WHEN w.processed_at IS NULL THEN 'perspective' END,
       w.perspective_name, (SELECT e.scope ->> 't' FROM event_rows AS e WHERE e.event_id = w.event_id),
       w.event_id, (SELECT e.event_type::text FROM wh_event_store AS e WHERE e.event_id = w.event_id),
       CASE WHEN $with_payloads THEN (SELECT e.event_data::text FROM events AS e WHERE e.event_id = w.event_id) END
FROM perspective_rows AS w WHERE w.event_work_id = ANY ($ids)
