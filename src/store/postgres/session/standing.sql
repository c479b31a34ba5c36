-- Whether the server is a standby and whether it is read-only, for choosing among several servers.
SELECT pg_catalog.pg_is_in_recovery() AS standby,
       pg_catalog.current_setting('transaction_read_only')::boolean AS read_only
