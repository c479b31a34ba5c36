-- Finds the type of saga_id without reading any rows. The configured query replaces the placeholder subquery.
SELECT pg_typeof((SELECT q.saga_id FROM (SELECT NULL AS saga_id) AS q LIMIT 0))::text AS name
