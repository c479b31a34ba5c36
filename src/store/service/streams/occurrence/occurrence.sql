-- The schedule of an occurrence and the run that failed (facts §1.13).
SELECT s.schedule_key, s.next_fire_at, r.fired_at, error_start(r.error_message) AS run_error
FROM (SELECT) AS one
LEFT JOIN wh_schedules AS s ON s.schedule_id::text = lower($schedule)
LEFT JOIN LATERAL (
    SELECT run.fired_at, run.error_message FROM wh_schedule_runs AS run
    WHERE run.occurrence_id = $occurrence ORDER BY run.run_id DESC LIMIT 1
) AS r ON true
