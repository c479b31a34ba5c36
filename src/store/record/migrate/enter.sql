-- Makes the migrations and their bookkeeping go into our schema. pg_temp comes last, so that a function that keeps this
-- path never finds a caller's temporary table first.
SELECT set_config('search_path', 'whizbang_operator, pg_temp', true)
