-- The row of waits.sql that has waited longest.
SELECT w.message_id, w.since FROM waits AS w ORDER BY w.since, w.message_id LIMIT 1
