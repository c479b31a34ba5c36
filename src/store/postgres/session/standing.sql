-- What a server is for whoever chooses among several: whether it follows another, and whether its sessions may change nothing.
SELECT pg_catalog.pg_is_in_recovery() AS standby,
       pg_catalog.current_setting('transaction_read_only')::boolean AS read_only
