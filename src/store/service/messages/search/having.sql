-- Returns the rows of the batch that contain the text. There is always at least one row, which gives the batch's size
-- and where the next batch starts. A plain search spares most rows the regular expressions. The batch is searched
-- without copying it, and is read a second time only if it has hits.
, searched AS MATERIALIZED (
    SELECT count(*) AS seen, (array_agg(n.id ORDER BY n.id))[1] AS last,
           array_agg(n.id) FILTER (
               WHERE lower(concat(n.error, n.body, n.metadata, n.scope) COLLATE "C") LIKE ALL ($5::text[])
                 AND (n.error COLLATE "default" ~* $3 OR n.body::text ~* $4 OR n.metadata::text ~* $4 OR n.scope::text ~* $4)
           ) AS hit_ids
    FROM next AS n
)
SELECT s.seen, s.last, hit.*
FROM searched AS s
LEFT JOIN LATERAL (
    SELECT n.id, n.stream_id, n.message_type, n.at, error_start(n.error) AS error, n.body, n.metadata, n.scope
    FROM next AS n
    WHERE s.hit_ids IS NOT NULL AND n.id = ANY (s.hit_ids)
    OFFSET 0
) AS hit ON true
ORDER BY hit.id DESC
