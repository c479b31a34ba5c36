-- needs: wh_inbox_state
-- Waiting inbox rows without a stream and with an interactive priority: no instance claims them, and while one is there none claims a
-- row that is not interactive (facts §4). The earliest few; a row that somebody works on is on its way.
SELECT s.message_id AS id
FROM wh_inbox_state AS s
WHERE s.stream_id IS NULL AND s.priority <= 99 AND s.processed_at IS NULL AND (s.instance_id IS NULL OR s.lease_expiry < now())
ORDER BY s.received_at, s.message_id
LIMIT 3
