-- The payload of each message, from any change that saved its work row or its dead letter. A message's payload never
-- changes, because an edited copy has another id. A projection item has the payload of its event.
SELECT DISTINCT ON (i.message_id) i.message_id, saved.payload::text
FROM whizbang_operator.items AS i,
     LATERAL (SELECT coalesce(i.before -> 'event_data', i.before #> '{envelope,event_data}') AS body) AS stored,
     LATERAL (
         SELECT coalesce(
             payload_of(stored.body),
             (SELECT e.event_data FROM events AS e WHERE e.event_id = try_uuid(i.before ->> 'event_id'))
         ) AS payload
     ) AS saved
WHERE i.message_id = ANY ($messages) AND saved.payload IS NOT NULL
