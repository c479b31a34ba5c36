-- Counts dead letters by the attributes that determine what happens to them next, and by hour of dead-lettering within the last
-- day.
-- $1 only those that were dead-lettered within this time (null: all)  $2 group by hour, which doubles the run time
SELECT d.recovery_status, d.operator_disposition AS disposition, d.recovered_at IS NOT NULL AS recovered,
       is_replaced(d) AS replaced, is_detached(d) OR was_swept_after_requeue(d) AS detached,
       d.failure_reason, d.recovery_attempts, d.source_table, hour.ago AS hours_ago,
       count(*) AS count, min(d.dead_lettered_at) AS oldest, max(d.dead_lettered_at) AS newest
FROM dead_letters_part AS d
CROSS JOIN LATERAL (
    SELECT CASE
        WHEN $2 AND d.dead_lettered_at BETWEEN now() - interval '1 day' AND now()
        THEN least(floor(date_part('epoch', now() - d.dead_lettered_at) / 3600)::int, 23)
    END AS ago
) AS hour
WHERE $1::interval IS NULL OR d.dead_lettered_at > now() - $1::interval
GROUP BY d.recovery_status, d.operator_disposition, d.recovered_at IS NOT NULL, replaced, detached, d.failure_reason,
         d.recovery_attempts, d.source_table, hour.ago
