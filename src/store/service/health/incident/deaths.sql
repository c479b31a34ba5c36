-- Counts dead letters by the period in which they were created, and by whether they were recovered since.
-- $1 since  $2 until  $3 the edges of the periods, ascending
SELECT width_bucket(d.dead_lettered_at, (SELECT $3::text[]::timestamptz[])) AS period, count(*) AS count,
       count(*) FILTER (WHERE was_recovered(d)) AS recovered
FROM wh_dead_letters AS d
WHERE d.dead_lettered_at >= $1 AND d.dead_lettered_at < $2
GROUP BY 1
