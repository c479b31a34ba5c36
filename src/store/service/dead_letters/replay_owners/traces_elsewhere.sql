-- Finds traces of these dead letters in another service. Unqualified names refer to that service's schema.
SELECT
    asked.dead_letter_id,
    EXISTS (SELECT FROM wh_service_instances AS i WHERE i.instance_id = asked.mover) AS mover,
    EXISTS (SELECT FROM wh_message_deduplication AS m WHERE m.message_id = asked.message_id)
        OR EXISTS (SELECT FROM wh_event_store AS e WHERE e.event_id = asked.event_id) AS traces
FROM unnest($dead_letters::uuid[], $movers::uuid[], $inbox_messages::uuid[], $events::uuid[])
    AS asked (dead_letter_id, mover, message_id, event_id)
