-- needs: wh_outbox.emission_position
-- Counts waiting outbox rows without a position and returns the earliest. They never compare as behind the last
-- published position, so they may be published twice (facts §4).
WITH unplaced AS (
    SELECT o.message_id, o.created_at FROM wh_outbox AS o WHERE o.processed_at IS NULL AND o.emission_position IS NULL
)
SELECT (SELECT count(*) FROM unplaced) AS count,
       ARRAY(SELECT u.message_id FROM unplaced AS u ORDER BY u.created_at, u.message_id LIMIT 5) AS earliest
