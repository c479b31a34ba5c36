-- Empties the search path for the rest of the transaction, so that the catalog prints every name with its schema
-- (facts §6.36).
SELECT set_config('search_path', 'pg_catalog', true)
