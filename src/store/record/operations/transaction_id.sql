-- The id of the current transaction.
SELECT pg_current_xact_id()::text AS xid
