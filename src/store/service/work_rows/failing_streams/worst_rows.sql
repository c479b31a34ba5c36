-- Each stream's row with the most attempts, the worst streams first. The inner limit avoids sorting a whole outage,
-- and allows for the 100 rows of a stream that can fail together (facts §18.1).
SELECT worst.message_id AS id
FROM (
    SELECT DISTINCT ON (coalesce(w.stream_id, w.message_id)) w.*
    FROM (
        SELECT w.message_id, w.stream_id, w.tries, w.created_at
        FROM unprocessed AS w
        WHERE may_keep_failing(w) AND w.tries < $poison_tries
        ORDER BY w.tries DESC, w.created_at
        LIMIT $max_streams::int * 100
    ) AS w
    ORDER BY coalesce(w.stream_id, w.message_id), w.tries DESC, w.created_at
) AS worst
ORDER BY worst.tries DESC, worst.created_at
LIMIT $max_streams
