-- Counts dead letters by their status and by what the reports break it down into. With $by_hour, which doubles the run
-- time, those of the last day are also counted by the hour in which they were dead-lettered.
SELECT status_of(d) AS status, has_disposition(d, 'hold-indefinitely') AS is_held_indefinitely, could_run_again(d) AS could_run_again,
       d.recovery_status, d.failure_reason, d.source_table, hour.ago AS hours_ago,
       count(*) FILTER (WHERE CASE WHEN has_recovery_status(d, 'pending') THEN has_begun_receptors(d) END) > 0 AS has_begun_receptors,
       count(overdue_since(d)) AS overdue, count(*) FILTER (WHERE is_unexplained_give_up(d)) AS unexplained,
       count(*) AS count, min(d.dead_lettered_at) AS oldest, max(d.dead_lettered_at) AS newest
FROM dead_letters_part AS d
CROSS JOIN LATERAL (
    SELECT CASE
        WHEN $by_hour AND d.dead_lettered_at BETWEEN now() - interval '1 day' AND now()
        THEN least(floor(date_part('epoch', now() - d.dead_lettered_at) / 3600)::int, 23)
    END AS ago
) AS hour
WHERE $within::interval IS NULL OR d.dead_lettered_at > now() - $within::interval
GROUP BY 1, 2, 3, d.recovery_status, d.failure_reason, d.source_table, hour.ago
