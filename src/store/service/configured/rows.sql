-- Returns the rows of a configured query, which replaces the placeholder subquery, as text values by column. Long
-- values are truncated so that a careless query cannot exhaust memory.
SELECT coalesce((
           SELECT jsonb_object_agg(key, CASE WHEN octet_length(value) > 8000 THEN left(value, 2000) || '…' ELSE value END)
           FROM jsonb_each_text(to_jsonb(q))), '{}') AS columns
  FROM (SELECT NULL) AS q
