-- Counts the failed rows of one work table by the attribute in $21. A number becomes text only once for each group.
-- $21 what to group by  $22 age bucket bounds  $23 group by error texts as well
SELECT coalesce(row.number::text, row.word) AS key, row.error,
       count(*) AS count, min(row.created_at) AS oldest, max(row.created_at) AS newest
FROM (
    SELECT
        p.created_at,
        CASE $21
            WHEN 'reason' THEN p.failure_reason
            WHEN 'attempts' THEN p.tries
            WHEN 'age' THEN width_bucket(p.created_at, $22::timestamptz[])
        END AS number,
        CASE $21
            WHEN 'type' THEN coalesce(unversioned_type(p.message_type), p.perspective_name)
            WHEN 'destination' THEN p.destination
            WHEN 'table' THEN p.source_table
            WHEN 'tenant' THEN p.tenant
        END AS word,
        CASE WHEN $23 THEN error_start(p.error) END AS error
    FROM passing AS p
    WHERE (p.status & 32768) = 32768
) AS row
GROUP BY row.number, row.word, row.error
