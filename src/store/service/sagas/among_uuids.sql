-- Selects the rows whose UUID saga_id is in the JSON array $1. The configured query replaces the placeholder subquery.
SELECT q.*
  FROM (SELECT NULL::uuid AS saga_id) AS q
 WHERE q.saga_id = ANY (ARRAY(SELECT jsonb_array_elements_text($1::jsonb))::uuid[])
