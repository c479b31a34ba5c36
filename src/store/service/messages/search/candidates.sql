-- Follows the definition of `place`, and returns the rows of its next batch that may contain the text. There is always
-- at least one row, which gives the batch's size and where the next batch starts. A plain search spares most rows the
-- regular expressions. The batch is searched without copying it, and the candidates are then read by id.
, next AS NOT MATERIALIZED (
    SELECT * FROM place AS p WHERE p.id < $before_id ORDER BY p.id DESC LIMIT $batch_size
), searched AS MATERIALIZED (
    SELECT count(*) AS seen, (array_agg(n.id ORDER BY n.id DESC))[count(*)] AS last,
           array_agg(n.id) FILTER (
               WHERE lower(concat(n.error, n.notes, n.documents) COLLATE "C") LIKE ALL ($word_patterns::text[])
                 AND (n.error COLLATE "default" ~* $first_word_regex OR n.notes COLLATE "default" ~* $first_word_regex
                      OR n.documents ~* $first_word_json_regex)
                 AND ($tenant_pattern::text IS NULL OR lower(concat(n.scope, n.body) COLLATE "C") LIKE $tenant_pattern)
           ) AS ids
    FROM (
        SELECT n.id, n.error, n.notes, n.scope, n.body,
               CASE
                   WHEN NOT $whole_messages::boolean THEN n.payload::text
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
    WHERE cardinality(s.ids) <= $max_candidates::bigint AND n.id = ANY (s.ids)
    OFFSET 0
) AS hit ON true
