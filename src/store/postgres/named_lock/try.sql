-- Takes the lock of a name until the end of the transaction, if nobody has it. Two numbers: what the service locks by
-- one number never meets it.
-- $1 name
SELECT pg_try_advisory_xact_lock(hashtext('whizbang-cli'), hashtext($1)) AS held
