-- Counts the failed rows of one work table by the attribute in $group_by. A number becomes text only once for each
-- group.
SELECT coalesce(row.number::text, row.word) AS key, row.error,
       count(*) AS count, min(row.created_at) AS oldest, max(row.created_at) AS newest
FROM (
    SELECT
        p.created_at,
        CASE $group_by
            WHEN 'reason' THEN p.failure_reason
            WHEN 'attempts' THEN p.tries
            WHEN 'age' THEN width_bucket(p.created_at, $age_bounds::timestamptz[])
        END AS number,
        CASE $group_by
            WHEN 'type' THEN coalesce(unversioned_type(p.message_type), p.perspective_name)
            WHEN 'destination' THEN p.destination
            WHEN 'table' THEN p.source_table
            WHEN 'tenant' THEN p.tenant
        END AS word,
        CASE WHEN $by_error THEN error_start(p.error) END AS error
    FROM passing AS p
    WHERE has_failed(p)
) AS row
GROUP BY row.number, row.word, row.error
