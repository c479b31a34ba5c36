-- The service's tables that PostgreSQL refuses to update or delete from, each with the publication that causes it. A
-- publication of such changes needs a replica identity that has every column of its row filter, and that its column list
-- covers. PostgreSQL 14 has neither filters nor lists, so they are read as JSON.
SELECT p.pubname::text AS publication, c.relname::text AS table_name
FROM pg_class AS c
JOIN pg_namespace AS n ON n.oid = c.relnamespace
JOIN pg_publication_tables AS t ON t.schemaname = n.nspname AND t.tablename = c.relname
JOIN pg_publication AS p ON p.pubname = t.pubname AND (p.pubupdate OR p.pubdelete)
LEFT JOIN pg_publication_rel AS r ON r.prpubid = p.oid AND r.prrelid = c.oid
LEFT JOIN pg_index AS i ON i.indrelid = c.oid
    AND CASE c.relreplident WHEN 'd' THEN i.indisprimary WHEN 'i' THEN i.indisreplident ELSE false END
CROSS JOIN LATERAL (
    SELECT string_to_array(i.indkey::text, ' ') AS identity,
           ARRAY(SELECT (regexp_matches(to_jsonb(r) ->> 'prqual', ':varattno ([0-9]+)', 'g'))[1]) AS filtered,
           nullif(to_jsonb(r) -> 'prattrs', 'null') AS listed
) AS used
WHERE n.nspname = $service AND starts_with(c.relname::text, 'wh_')
  AND CASE WHEN c.relreplident = 'f' THEN used.listed IS NOT NULL
           ELSE i.indrelid IS NULL OR NOT used.filtered <@ used.identity OR NOT used.listed @> to_jsonb(used.identity::int[])
      END
ORDER BY 1, 2
