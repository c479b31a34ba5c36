-- needs: wh_dead_letters
-- The columns of the table, in their order, whether each has to have a value, whether an export writes it as JSON also
-- where it is one text, and whether it holds text, times or numbers.
SELECT a.attname::text AS name, a.attnotnull AS required,
       t.typcategory = 'A' OR t.oid = ANY ('{json,jsonb}'::regtype[]) AS is_json,
       t.typcategory = 'S' AS is_text, t.oid = 'timestamptz'::regtype AS is_time,
       t.typcategory = 'N' AS is_number
FROM pg_attribute AS a
JOIN pg_type AS t ON t.oid = a.atttypid
WHERE a.attrelid = 'wh_dead_letters'::regclass AND a.attnum > 0 AND NOT a.attisdropped
ORDER BY a.attnum
