-- Counts the waiting rows behind outbox heads. Heads without followers are omitted.
--
-- A window does the counting, because a join might compare each head with the whole outbox.
WITH head AS MATERIALIZED (
    SELECT h.message_id, h.stream_id, h.created_at FROM outbox_rows AS h WHERE h.message_id = ANY ($heads)
)
SELECT * FROM (
    SELECT m.head AS message_id, count(*) FILTER (WHERE m.head IS NULL) OVER behind AS followers,
           min(m.created_at) FILTER (WHERE m.head IS NULL) OVER behind AS oldest_follower_at
    FROM (
        TABLE head
        UNION ALL
        SELECT NULL, w.stream_id, w.created_at FROM outbox_rows AS w
        WHERE w.stream_id = ANY (ARRAY(SELECT h.stream_id FROM head AS h)) AND is_in_line(w)
    ) AS m (head, stream_id, created_at)
    -- A head comes before the rows of the same instant, which don't wait for it.
    WINDOW behind AS (PARTITION BY m.stream_id ORDER BY m.created_at DESC, m.head NULLS LAST ROWS UNBOUNDED PRECEDING)
) AS counted
WHERE counted.message_id IS NOT NULL AND counted.followers > 0
