-- Starts a chunk by taking the operation's lock in shared mode, before any other lock. Ending the operation then waits
-- for running chunks, and new chunks wait for the end. The two-key form avoids the service's one-key locks. Parallel
-- scans are disabled so that a chunk takes no extra CPUs from the service.
-- $1 operation
SELECT pg_advisory_xact_lock_shared(hashtext('whizbang_operator.operation'), hashtext($1::uuid::text)),
       set_config('max_parallel_workers_per_gather', '0', true)
