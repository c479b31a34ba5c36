-- Follows the definition of `place`, and returns the rows of its next batch that may contain the text. There is always
-- at least one row, which gives the batch's size and where the next batch starts. A plain search spares most rows the
-- regular expressions. The batch is searched without copying it, and the candidates are then read by id.
-- $1 before this id  $2 limit  $3 the first word as a regular expression  $4 the same, JSON-escaped  $5 parts of all words (LIKE)
-- $6 search whole messages, instead of only payloads and errors  $7 the most candidates to return  $8 parts of the tenant (LIKE)
, next AS NOT MATERIALIZED (
    SELECT * FROM place AS p WHERE p.id < $1 ORDER BY p.id DESC LIMIT $2
), searched AS MATERIALIZED (
    SELECT count(*) AS seen, (array_agg(n.id ORDER BY n.id DESC))[count(*)] AS last,
           array_agg(n.id) FILTER (
               WHERE lower(concat(n.error, n.notes, n.documents) COLLATE "C") LIKE ALL ($5::text[])
                 AND (n.error COLLATE "default" ~* $3 OR n.notes COLLATE "default" ~* $3 OR n.documents ~* $4)
                 AND ($8::text IS NULL OR lower(concat(n.scope, n.body) COLLATE "C") LIKE $8)
           ) AS ids
    FROM (
        SELECT n.id, n.error, n.notes, n.scope, n.body,
               CASE
                   WHEN NOT $6::boolean THEN n.payload::text
                   -- The metadata usually repeats the hops of the envelope.
                   WHEN n.metadata -> 'Hops' = n.body -> 'h' THEN concat(n.body, ' ', n.scope, ' ', n.metadata - 'Hops')
                   ELSE concat(n.body, ' ', n.scope, ' ', n.metadata)
               END AS documents
        FROM next AS n
    ) AS n
)
SELECT s.seen, s.last, coalesce(cardinality(s.ids), 0)::bigint AS candidates, hit.*
FROM searched AS s
LEFT JOIN LATERAL (
    SELECT n.id, n.stream_id, n.message_type, n.at, error_start(n.error) AS error, n.notes, n.body, n.metadata, n.scope
    FROM place AS n
    WHERE cardinality(s.ids) <= $7::bigint AND n.id = ANY (s.ids)
    OFFSET 0
) AS hit ON true
