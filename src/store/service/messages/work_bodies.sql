-- needs: wh_outbox.event_data, wh_inbox.event_data
-- Reads the stored body of a waiting message.
-- $1 message
SELECT w.message_id AS id, w.event_data::text AS body, w.metadata::text AS metadata, w.scope::text AS scope
FROM outbox_rows AS w WHERE w.message_id = $1
UNION ALL
SELECT w.message_id, w.event_data::text, w.metadata::text, w.scope::text
FROM inbox_rows AS w WHERE w.message_id = $1
