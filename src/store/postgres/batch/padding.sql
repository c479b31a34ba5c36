SELECT CASE WHEN pg_catalog.clock_timestamp() > pg_catalog.statement_timestamp() + interval '1 second' THEN pg_catalog.repeat(' ', 8192) END AS whizbang_padding
