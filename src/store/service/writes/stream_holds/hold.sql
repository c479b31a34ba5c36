-- Locks the claimable rows of each stream from the last to the first, so that a concurrent claim, which goes the other
-- way, gets only rows that are ahead of ours. A stream is held whole or not at all, and the shortest come first.
, stream AS MATERIALIZED (
    SELECT c.stream_id, count(*) AS size,
           sum(count(*)) OVER (ORDER BY count(*), c.stream_id) <= $max_rows::bigint AS fits
    FROM claimable AS c
    GROUP BY c.stream_id
    HAVING count(*) >= $min_rows::bigint
), locked AS MATERIALIZED (
    SELECT w.{key} AS id, w.stream_id
    FROM (
        -- IS TRUE makes this a hash. A join would be a nested loop if the statistics are those of a drained queue.
        SELECT c.id FROM claimable AS c WHERE c.stream_id IN (SELECT s.stream_id FROM stream AS s WHERE s.fits) IS TRUE
        ORDER BY c.place DESC OFFSET 0
    ) AS c
    CROSS JOIN LATERAL (
        SELECT w.{key}, w.stream_id FROM {table} AS w WHERE w.{key} = c.id AND could_be_claimed(w) FOR NO KEY UPDATE SKIP LOCKED
    ) AS w
)
SELECT s.stream_id, s.size, s.fits, coalesce(l.ids, '{}') AS locked_ids
FROM stream AS s
LEFT JOIN (SELECT l.stream_id, array_agg(l.id) AS ids FROM locked AS l GROUP BY l.stream_id) AS l USING (stream_id)
