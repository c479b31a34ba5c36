-- The rows of data.sql, with the indexes built afterwards, which is much faster for millions of rows.
CREATE TEMPORARY TABLE later AS
SELECT indexrelid::regclass::text AS name, pg_get_indexdef(indexrelid) AS definition
FROM pg_index
WHERE indrelid IN ('wh_outbox'::regclass, 'wh_dead_letters'::regclass) AND NOT indisunique;

SELECT 'DROP INDEX ' || name FROM later \gexec
\ir data.sql
SET maintenance_work_mem = '512MB';
SELECT definition FROM later \gexec
