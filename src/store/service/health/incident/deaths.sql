-- Counts dead letters by the period in which they were created, and by whether they were recovered since. Those that
-- a later one stands for may be neither.
SELECT width_bucket(d.dead_lettered_at, (SELECT $period_edges::text[]::timestamptz[])) AS period, count(*) AS count,
       count(*) FILTER (WHERE was_recovered(d)) AS recovered,
       count(*) FILTER (WHERE NOT was_recovered(d) AND is_superseded(d, $until)) AS superseded
FROM wh_dead_letters AS d
WHERE d.dead_lettered_at >= $since AND d.dead_lettered_at < $until
GROUP BY 1
