-- Points the search_path at one schema for the following statements, and returns the previous path.
-- $1 schema
SELECT
    current_setting('search_path') AS path,
    set_config('search_path', 'pg_catalog, ' || quote_ident($1), true) AS changed
