-- needs: wh_dead_letters
-- Reads the dead letters of some messages. The source tables are listed because the index starts with that column.
-- $1 messages
SELECT d.source_table, d.source_id AS message_id, d.dead_letter_id, left(d.error_text, 4000) AS error_text,
       d.attempts_when_dlq AS attempts
FROM wh_dead_letters AS d
WHERE d.source_id = ANY ($1) AND d.source_table = ANY ('{wh_outbox,wh_inbox,wh_perspective_events,broker}')
