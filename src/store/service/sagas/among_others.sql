-- Selects the rows whose saga_id, of any type, is in the JSON array $1. The configured query replaces the placeholder
-- subquery.
SELECT q.*
  FROM (SELECT NULL AS saga_id) AS q
 WHERE to_jsonb(q) ->> 'saga_id' = ANY (ARRAY(SELECT jsonb_array_elements_text($1::jsonb)))
