-- Counts the filtered rows of one work table by error and message type.
SELECT error_start(p.error) AS error, coalesce(p.message_type, p.perspective_name) AS message_type,
       CASE WHEN $by_tenant THEN left(p.tenant, 200) END AS tenant,
       count(*) AS count, min(p.created_at) AS oldest, max(p.created_at) AS newest, NULL::uuid AS example_letter
FROM passing AS p
GROUP BY 1, 2, 3
