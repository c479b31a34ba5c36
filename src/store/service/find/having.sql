-- Returns the rows of the batch that contain the text. There is always at least one row, which gives the batch's size
-- and where the next batch starts.
SELECT seen.count AS seen, seen.last, hit.id, hit.stream_id, hit.message_type, hit.at, left(hit.error, 4000) AS error,
       hit.body, hit.metadata, hit.scope
FROM (SELECT (SELECT count(*) FROM next) AS count, (SELECT n.id FROM next AS n ORDER BY n.id LIMIT 1) AS last) AS seen
LEFT JOIN LATERAL (
    SELECT n.*
    FROM next AS n
    WHERE n.error COLLATE "default" ~* $3 OR n.body::text ~* $4 OR n.metadata::text ~* $4 OR n.scope::text ~* $4
) AS hit ON true
