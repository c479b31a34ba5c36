-- Lets one check at a time write the findings of an invariant, to the end of the transaction.
-- $1 service  $2 invariant
SELECT pg_advisory_xact_lock(hashtext('whizbang-cli findings'), hashtext($1 || ' ' || $2))
