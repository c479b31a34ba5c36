-- The rows of a query of the configuration, which takes the place of the one in parentheses: each as its columns with
-- their values as text. A long one is cut, so that a careless query fills nobody's memory.
SELECT coalesce((
           SELECT jsonb_object_agg(key, CASE WHEN octet_length(value) > 8000 THEN left(value, 2000) || '…' ELSE value END)
           FROM jsonb_each_text(to_jsonb(q))), '{}') AS columns
  FROM (SELECT NULL) AS q
