-- The rows of a configured query, which takes the place of the one in parentheses, whose saga_id (a whole number) is in the
-- JSON array $1.
SELECT q.*
  FROM (SELECT NULL::bigint AS saga_id) AS q
 WHERE q.saga_id = ANY (ARRAY(SELECT jsonb_array_elements_text($1::jsonb))::bigint[])
