-- Returns the rows of the batch that contain the text. There is always at least one row, which gives the batch's size
-- and where the next batch starts. Only hits are copied, and a plain search spares most rows the regular expressions.
, searched AS MATERIALIZED (
    SELECT n.id AS position, hit.*
    FROM next AS n
    LEFT JOIN LATERAL (
        SELECT n.id, n.stream_id, n.message_type, n.at, error_start(n.error) AS error, n.body, n.metadata, n.scope
        WHERE lower(concat(n.error, n.body, n.metadata, n.scope) COLLATE "C") LIKE ALL ($5::text[])
          AND (n.error COLLATE "default" ~* $3 OR n.body::text ~* $4 OR n.metadata::text ~* $4 OR n.scope::text ~* $4)
        OFFSET 0
    ) AS hit ON true
)
SELECT seen.count AS seen, seen.last, hit.id, hit.stream_id, hit.message_type, hit.at, hit.error,
       hit.body, hit.metadata, hit.scope
FROM (SELECT (SELECT count(*) FROM searched) AS count, (SELECT s.position FROM searched AS s ORDER BY 1 LIMIT 1) AS last) AS seen
LEFT JOIN searched AS hit ON hit.id IS NOT NULL
