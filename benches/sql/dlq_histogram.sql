-- The third column is NEEDS_YOU. The benchmark's dead letters are pending, held, recovered or given up.
SELECT failure_reason, count(*),
       count(*) FILTER (
           WHERE (recovery_status = 2
                  OR recovery_status = 0 AND recovery_attempts >= coalesce(('{3,3,0,0,1,5,0,3}'::int[])[failure_reason], 1))
             AND recovered_at IS NULL AND operator_disposition < 2
       ),
       min(dead_lettered_at), max(dead_lettered_at)
FROM wh_dead_letters WHERE recovery_status NOT IN (3, 4) GROUP BY 1 ORDER BY 2 DESC
