-- Groups dead letters by error, using the program's mapping of texts to groups. A group's figures come only from its
-- own rows, and its sample is the newest of them.
-- $20 hashes of error texts  $21 the numbers of their groups  $22 length of the error text
-- $23 maximum groups, largest first; rows with other texts form one unnumbered group
SELECT g.number, g.count, g.needs_you, g.streams, g.oldest, g.newest, g.sample_id, g.fingerprints, g.groups, g.total,
       left(s.error_text, $22) AS error
FROM (
    SELECT m.number, count(*) AS count, count(*) FILTER (WHERE d.needs_you) AS needs_you, count(DISTINCT d.stream_id) AS streams,
           min(d.dead_lettered_at) AS oldest, max(d.dead_lettered_at) AS newest,
           (array_agg(d.dead_letter_id ORDER BY d.dead_lettered_at DESC, d.dead_letter_id DESC))[1] AS sample_id,
           (array_agg(DISTINCT d.error_fingerprint::text) FILTER (WHERE d.error_fingerprint IS NOT NULL))[:10] AS fingerprints,
           count(*) OVER () AS groups, (sum(count(*)) OVER ())::bigint AS total
    FROM letters AS d
    LEFT JOIN unnest($20::bigint[], $21::int[]) AS m (hash, number)
        ON m.hash = hashtextextended(left(d.error_text, $22), 0)
    GROUP BY m.number
    ORDER BY count(*) DESC, max(d.dead_lettered_at) DESC, m.number
    LIMIT $23
) AS g
JOIN wh_dead_letters AS s ON s.dead_letter_id = g.sample_id
ORDER BY g.count DESC, g.newest DESC, g.number
