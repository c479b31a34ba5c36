-- Groups dead letters by error, using whizbang's mapping of texts to groups. A group's figures come only from its
-- own rows, and its sample is the newest of them.
-- $20 hashes of error texts  $21 the numbers of their groups
-- $22 maximum groups, largest first; rows with other texts form one unnumbered group
-- $23 whether people read the result: add the types and ids, and begin with the groups that need a decision
-- $24 maximum ids of a group
SELECT g.number, g.count, g.needs_decision, g.streams, g.oldest, g.newest, g.ids[1] AS sample_id, g.fingerprints, g.groups, g.total,
       g.groups_to_decide, g.total_to_decide, g.is_open, g.message_types, CASE WHEN $23::boolean THEN g.ids END AS newest_ids,
       error_start(s.error_text) AS error
FROM (
    SELECT m.number, count(*) AS count, count(*) FILTER (WHERE d.needs_decision) AS needs_decision, count(DISTINCT d.stream_id) AS streams,
           min(d.dead_lettered_at) AS oldest, max(d.dead_lettered_at) AS newest,
           (array_agg(d.dead_letter_id ORDER BY d.dead_lettered_at DESC, d.dead_letter_id DESC))[:$24::bigint] AS ids,
           bool_or(d.is_open) AS is_open,
           array_agg(DISTINCT d.name COLLATE "C") FILTER (WHERE $23) AS message_types,
           (array_agg(DISTINCT d.error_fingerprint::text) FILTER (WHERE d.error_fingerprint IS NOT NULL))[:10] AS fingerprints,
           count(*) OVER () AS groups, (sum(count(*)) OVER ())::bigint AS total,
           sum(bool_or(d.needs_decision)::int) OVER () AS groups_to_decide,
           (sum(count(*) FILTER (WHERE d.needs_decision)) OVER ())::bigint AS total_to_decide
    FROM (
        SELECT l.dead_letter_id, l.stream_id, l.dead_lettered_at, l.error_fingerprint, l.needs_decision,
               l.recovered_at IS NULL AND l.recovery_status NOT IN (3, 4) AS is_open,
               CASE WHEN $23 THEN coalesce(l.perspective_name, l.message_type)::text END AS name,
               hashtextextended(error_start(l.error_text), 0) AS hash
        FROM letters AS l
        -- Hash the texts first, so that a large join does not write them to temporary files.
        OFFSET 0
    ) AS d
    LEFT JOIN unnest($20::bigint[], $21::int[]) AS m (hash, number) ON m.hash = d.hash
    GROUP BY m.number
    ORDER BY count(*) FILTER (WHERE $23 AND d.needs_decision) DESC, $23 AND bool_or(d.is_open) DESC,
             count(*) DESC, max(d.dead_lettered_at) DESC, m.number
    LIMIT $22
) AS g
JOIN wh_dead_letters AS s ON s.dead_letter_id = g.ids[1]
ORDER BY CASE WHEN $23 THEN g.needs_decision END DESC, $23 AND g.is_open DESC, g.count DESC, g.newest DESC, g.number
