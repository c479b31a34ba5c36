-- Begins a chunk. Its lock is taken before anything else, and together with other chunks: who ends the operation waits for
-- those under way, and those to come wait for the end. Two numbers, for the service's own such locks are one. Nor does a chunk
-- take further processors away from the service: what it scans, it scans alone.
-- $1 operation
SELECT pg_advisory_xact_lock_shared(hashtext('whizbang_operator.operation'), hashtext($1::uuid::text)),
       set_config('max_parallel_workers_per_gather', '0', true)
