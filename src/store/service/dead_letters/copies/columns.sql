-- Lists the table's columns in order: whether each is required, whether an export writes it as JSON even in a text
-- field, and whether it holds arrays, text or times.
SELECT a.attname::text AS name, a.attnotnull AS required, later_column_defaults() ? a.attname::text AS may_be_missing,
       t.typcategory = 'A' OR t.oid = ANY ('{json,jsonb}'::regtype[]) AS is_json, t.typcategory = 'A' AS is_array,
       t.typcategory = 'S' AS is_text, t.oid = 'timestamptz'::regtype AS is_time
FROM pg_attribute AS a
JOIN pg_type AS t ON t.oid = a.atttypid
WHERE a.attrelid = 'wh_dead_letters'::regclass AND a.attnum > 0 AND NOT a.attisdropped
ORDER BY a.attnum
