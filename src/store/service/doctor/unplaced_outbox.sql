-- needs: wh_outbox.emission_position
-- Counts waiting outbox rows without a position and returns the earliest. A comparison with the last published position
-- never shows them as published, so they may be published twice (facts §4).
WITH unplaced AS (
    SELECT w.message_id, w.created_at FROM outbox_rows AS w WHERE w.processed_at IS NULL AND w.emission_position IS NULL
)
SELECT (SELECT count(*) FROM unplaced) AS count,
       ARRAY(SELECT u.message_id FROM unplaced AS u ORDER BY u.created_at, u.message_id LIMIT 5) AS earliest
