-- Keeps other checks from writing an invariant's findings until this transaction ends.
-- $1 service  $2 invariant
SELECT pg_advisory_xact_lock(hashtext('whizbang-cli findings'), hashtext($1 || ' ' || $2))
