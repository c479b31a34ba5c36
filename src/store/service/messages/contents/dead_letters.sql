-- Finds dead letters by id.
SELECT d.dead_letter_id AS id, NULL::text AS queue,
       coalesce(d.perspective_name, d.message_type)::text AS message_type,
       dead_letter_scope(d) ->> 't' AS tenant, projected_event_of(d) AS event_id,
       (SELECT e.event_type::text FROM wh_event_store AS e WHERE is_projection_item(d) AND e.event_id = projected_event_of(d)) AS event_type,
       CASE WHEN $with_payloads THEN dead_letter_payload(d)::text END AS payload
FROM wh_dead_letters AS d
WHERE d.dead_letter_id = ANY ($ids)
