-- needs: wh_outbox
-- Counts the waiting rows behind outbox heads. Heads without followers are omitted.
-- $1 heads
SELECT row.message_id, row.followers, row.oldest_follower_at
FROM (SELECT NULL::text AS coalesce_group) AS absent
CROSS JOIN LATERAL (
    SELECT h.message_id, count(*) AS followers, min(w.created_at) AS oldest_follower_at
    FROM (SELECT w.message_id, w.stream_id, w.created_at FROM wh_outbox AS w WHERE w.message_id = ANY ($1)) AS h
    JOIN wh_outbox AS w
        ON w.stream_id = h.stream_id AND w.processed_at IS NULL AND w.published_at IS NULL AND coalesce_group IS NULL
       AND w.created_at > h.created_at
    GROUP BY h.message_id
) AS row
