-- Describes the first $places rows that a claim would look at: how many are blocked, in which streams, and the first few
-- that could run but have waited too long. There is no row if none is blocked.
WITH seen AS MATERIALIZED (
    SELECT r.*, row_number() OVER (ORDER BY r.urgency, r.arrival) AS rank
    FROM (
        SELECT r.id, r.stream_id, r.line, r.place, r.urgency, r.arrival,
               greatest(r.created_at, r.scheduled_for) AS due_since
        FROM {table} AS r
        WHERE r.wants_place
        ORDER BY r.index_prefix, r.urgency, r.arrival
        LIMIT $places
    ) AS r
    -- Below the limit, this wouldn't keep a parallel plan from starting its workers.
    WHERE EXISTS (SELECT FROM {table} AS b WHERE b.scheduled_for > now() AND NOT b.lets_pass)
), head AS MATERIALIZED (
    -- With the statistics of a drained queue, a lookup for each lane would read all scheduled rows each time.
    SELECT DISTINCT ON (b.stream_id, b.line) b.stream_id, b.line, b.place, has_long_wait(b) AS is_lasting
    FROM {table} AS b
    WHERE b.stream_id = ANY (ARRAY(SELECT DISTINCT s.stream_id FROM seen AS s)) AND b.scheduled_for > now() AND NOT b.lets_pass
    ORDER BY b.stream_id, b.line, b.place
), blocked AS MATERIALIZED (
    -- Each row learns of its head through a window, because a join might compare all rows with all heads.
    SELECT m.rank, m.stream_id, m.is_lasting
    FROM (
        SELECT m.rank, m.stream_id, bool_or(m.is_lasting) OVER (
                   PARTITION BY m.stream_id, m.line ORDER BY m.place, m.rank NULLS LAST
               ) AS is_lasting
        FROM (
            SELECT s.rank, s.stream_id, s.line, s.place, NULL::boolean AS is_lasting FROM seen AS s
            UNION ALL
            SELECT NULL, h.stream_id, h.line, h.place, h.is_lasting FROM head AS h
        ) AS m
    ) AS m
    WHERE m.rank IS NOT NULL AND m.is_lasting IS NOT NULL
), overdue AS (
    SELECT s.id, s.rank
    FROM seen AS s
    WHERE s.due_since < now() - usual_wait() AND s.rank NOT IN (SELECT b.rank FROM blocked AS b)
    ORDER BY s.rank
    LIMIT 10
), largest AS (
    SELECT b.stream_id, count(*) AS size FROM blocked AS b GROUP BY b.stream_id ORDER BY size DESC, b.stream_id LIMIT 1
)
SELECT totals.*, largest.stream_id AS largest_stream, largest.size AS largest_count,
       ARRAY(
           SELECT o.id FROM overdue AS o
           WHERE (SELECT count(*) FROM blocked AS b WHERE b.rank < (SELECT min(rank) FROM overdue)) >= $smallest_window
       ) AS starved_ids,
       -- A new row may be stored with a lease, but an old one gets it only from a claim.
       totals.blocked >= $smallest_window AND EXISTS (
           SELECT FROM {table} AS l
           WHERE l.instance_id IS NOT NULL AND l.lease_expiry > now() AND l.created_at < now() - usual_wait()
             AND (l.urgency >= min_idle_priority()) IS NOT TRUE
       ) AS is_claiming
FROM (
    SELECT count(*) AS blocked, count(*) FILTER (WHERE b.is_lasting) AS lasting, count(DISTINCT b.stream_id) AS streams,
           (SELECT count(*) FROM seen) = $places AS is_lower_bound
    FROM blocked AS b
) AS totals
CROSS JOIN largest
