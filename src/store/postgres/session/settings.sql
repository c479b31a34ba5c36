-- Applies our settings to this transaction only, so that they also work behind a pooler.
-- $1 search_path  $2 statement_timeout  $3 lock_timeout  $4 the service
SELECT pg_catalog.set_config('search_path', $1, true),
       pg_catalog.set_config('statement_timeout', $2, true),
       pg_catalog.set_config('lock_timeout', $3, true),
       pg_catalog.set_config('whizbang.service', $4, true),
       pg_catalog.set_config('idle_in_transaction_session_timeout', '15s', true),
       -- The format of times in text results.
       pg_catalog.set_config('datestyle', 'ISO', true),
       pg_catalog.set_config('timezone', 'UTC', true),
       pg_catalog.set_config('bytea_output', 'hex', true),
       -- Compiling a plan takes longer than any of our statements runs.
       pg_catalog.set_config('jit', 'off', true),
       pg_catalog.set_config('application_name', 'whizbang-cli', true)
