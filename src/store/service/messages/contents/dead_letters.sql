-- Finds dead letters by id. That of a projection item has the payload of its event.
SELECT d.dead_letter_id AS id, NULL::text AS queue,
       coalesce(d.perspective_name, d.message_type)::text AS message_type,
       dead_letter_scope(d) ->> 't' AS tenant,
       CASE WHEN $with_payloads THEN coalesce(
           payload_of(d.envelope -> 'event_data'),
           (SELECT e.event_data FROM events AS e WHERE e.event_id = projected_event_of(d))
       )::text END AS payload
FROM wh_dead_letters AS d
WHERE d.dead_letter_id = ANY ($ids)
