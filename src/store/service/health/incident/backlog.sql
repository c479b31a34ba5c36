-- Counts the unprocessed rows of one work table by the period in which they were stored. Period 0 is before the first
-- edge.
SELECT width_bucket(w.created_at, (SELECT $period_edges::text[]::timestamptz[])) AS period, count(*) AS count
FROM unprocessed AS w
GROUP BY 1
