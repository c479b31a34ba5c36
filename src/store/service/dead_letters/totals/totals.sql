-- Counts dead letters by the attributes that determine what happens to them next, and by hour of dead-lettering within the last
-- day.
SELECT d.recovery_status, d.operator_disposition AS disposition, d.recovered_at IS NOT NULL AS recovered,
       is_replaced(d) AS replaced, is_detached(d) OR was_swept_after_requeue(d) AS detached,
       d.failure_reason, d.recovery_attempts, d.source_table, hour.ago AS hours_ago,
       count(*) AS count, min(d.dead_lettered_at) AS oldest, max(d.dead_lettered_at) AS newest
FROM dead_letters_part AS d
CROSS JOIN LATERAL (
    SELECT CASE
        WHEN $by_hour AND d.dead_lettered_at BETWEEN now() - interval '1 day' AND now()
        THEN least(floor(date_part('epoch', now() - d.dead_lettered_at) / 3600)::int, 23)
    END AS ago
) AS hour
WHERE $within::interval IS NULL OR d.dead_lettered_at > now() - $within::interval
GROUP BY d.recovery_status, d.operator_disposition, d.recovered_at IS NOT NULL, replaced, detached, d.failure_reason,
         d.recovery_attempts, d.source_table, hour.ago
