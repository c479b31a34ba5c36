-- The type of the column saga_id of a configured query, which takes the place of the one in parentheses; none of its
-- rows is read.
SELECT pg_typeof((SELECT q.saga_id FROM (SELECT NULL AS saga_id) AS q LIMIT 0))::text AS name
