-- needs: wh_inbox_state
-- Finds the earliest few waiting inbox rows with interactive priority and no stream. No instance claims them, and while
-- one exists no non-interactive row is claimed either (facts §4). Rows being processed are excluded.
SELECT s.message_id AS id
FROM inbox_states AS s
WHERE s.stream_id IS NULL AND s.priority <= 99 AND s.processed_at IS NULL AND (s.instance_id IS NULL OR s.lease_expiry < now())
ORDER BY s.received_at, s.message_id
LIMIT 3
