-- Whether a transaction committed, aborted or is still running.
-- $1 transaction id
SELECT pg_xact_status($1::xid8) AS status
