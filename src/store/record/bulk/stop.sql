-- Takes the lock of share.sql exclusively, which waits for running chunks.
-- $1 operation
SELECT pg_advisory_xact_lock(hashtext('whizbang_operator.operation'), hashtext($1::uuid::text))
