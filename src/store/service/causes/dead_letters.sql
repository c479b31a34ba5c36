-- Counts the filtered dead letters by error and message type.
SELECT error_start(d.error_text) AS error, coalesce(d.perspective_name, d.message_type) AS message_type,
       CASE WHEN $by_tenant THEN left(d.scope ->> 't', 200) END AS tenant,
       count(*) AS count, min(d.dead_lettered_at) AS oldest, max(d.dead_lettered_at) AS newest,
       max(CASE WHEN $by_tenant THEN d.dead_letter_id::text END)::uuid AS example_letter
FROM scoped AS d
GROUP BY 1, 2, 3
