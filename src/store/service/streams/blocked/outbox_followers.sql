-- Counts the waiting rows behind outbox heads. Heads without followers are omitted.
--
-- A window does the counting, because a join might compare each head with the whole outbox.
WITH head AS MATERIALIZED (
    SELECT h.message_id, h.stream_id, outbox_place(h) AS place FROM outbox_rows AS h WHERE h.message_id = ANY ($heads)
)
SELECT * FROM (
    SELECT m.head AS message_id, count(*) FILTER (WHERE m.head IS NULL) OVER behind AS followers,
           min(m.created_at) OVER behind AS oldest_follower_at, min(m.due_since) OVER behind AS waiting_since
    FROM (
        SELECT h.message_id, h.stream_id, h.place, 1, NULL::timestamptz, NULL::timestamptz FROM head AS h
        UNION ALL
        SELECT NULL, w.stream_id, outbox_place(w),
               CASE WHEN has_aside_mark(w) AND w.message_id <> ALL ($heads) THEN 0 ELSE 2 END, w.created_at, waiting_since(w)
        FROM outbox_rows AS w
        WHERE w.stream_id = ANY (ARRAY(SELECT h.stream_id FROM head AS h)) AND is_in_line(w) AND NOT is_timer(w)
    ) AS m (head, stream_id, place, turn, created_at, due_since)
    -- Of the rows that share a head's place, only those that are set aside wait for it.
    WINDOW behind AS (PARTITION BY m.stream_id ORDER BY m.place DESC, m.turn ROWS UNBOUNDED PRECEDING)
) AS counted
WHERE counted.message_id IS NOT NULL AND counted.followers > 0
