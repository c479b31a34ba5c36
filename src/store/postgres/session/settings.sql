-- Applies our settings to this transaction only, so that they also work behind a pooler.
SELECT pg_catalog.set_config('search_path', $search_path, true),
       pg_catalog.set_config('statement_timeout', $statement_timeout, true),
       pg_catalog.set_config('lock_timeout', $lock_timeout, true),
       pg_catalog.set_config('whizbang.service', $service, true),
       -- When this is off, a policy that would hide rows raises an error instead.
       pg_catalog.set_config('row_security', $row_security, true),
       -- SQL_ASCII stores any bytes. If we asked for UTF-8, one invalid byte would fail the whole statement.
       CASE WHEN pg_catalog.getdatabaseencoding() = 'SQL_ASCII'
            THEN pg_catalog.set_config('client_encoding', 'SQL_ASCII', true) END,
       -- The format of times in text results.
       pg_catalog.set_config('datestyle', 'ISO', true),
       pg_catalog.set_config('timezone', 'UTC', true),
       pg_catalog.set_config('bytea_output', 'hex', true),
       -- Compiling a plan takes longer than any of our statements runs.
       pg_catalog.set_config('jit', 'off', true),
       pg_catalog.set_config('application_name', 'whizbang-cli', true)
