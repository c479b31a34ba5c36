-- Tries to take a named lock for the transaction. The two-key form cannot collide with the service's one-key locks.
-- $1 name
SELECT pg_try_advisory_xact_lock(hashtext('whizbang-cli'), hashtext($1)) AS held
