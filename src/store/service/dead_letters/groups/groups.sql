-- Groups dead letters by error, using whizbang's mapping of texts to groups. A group's figures come only from its
-- own rows, and its sample is the newest of them.
-- $20 hashes of error texts  $21 the numbers of their groups
-- $22 maximum groups, largest first; rows with other texts form one unnumbered group
SELECT g.number, g.count, g.needs_decision, g.streams, g.oldest, g.newest, g.sample_id, g.fingerprints, g.groups, g.total,
       error_start(s.error_text) AS error
FROM (
    SELECT m.number, count(*) AS count, count(*) FILTER (WHERE d.needs_decision) AS needs_decision, count(DISTINCT d.stream_id) AS streams,
           min(d.dead_lettered_at) AS oldest, max(d.dead_lettered_at) AS newest,
           (array_agg(d.dead_letter_id ORDER BY d.dead_lettered_at DESC, d.dead_letter_id DESC))[1] AS sample_id,
           (array_agg(DISTINCT d.error_fingerprint::text) FILTER (WHERE d.error_fingerprint IS NOT NULL))[:10] AS fingerprints,
           count(*) OVER () AS groups, (sum(count(*)) OVER ())::bigint AS total
    FROM (
        SELECT l.dead_letter_id, l.stream_id, l.dead_lettered_at, l.error_fingerprint, l.needs_decision,
               hashtextextended(error_start(l.error_text), 0) AS hash
        FROM letters AS l
        -- Hash the texts first, so that a large join does not write them to temporary files.
        OFFSET 0
    ) AS d
    LEFT JOIN unnest($20::bigint[], $21::int[]) AS m (hash, number) ON m.hash = d.hash
    GROUP BY m.number
    ORDER BY count(*) DESC, max(d.dead_lettered_at) DESC, m.number
    LIMIT $22
) AS g
JOIN wh_dead_letters AS s ON s.dead_letter_id = g.sample_id
ORDER BY g.count DESC, g.newest DESC, g.number
