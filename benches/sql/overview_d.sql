SELECT count(*) FILTER (WHERE instance_id IS NULL AND scheduled_for IS NULL) AS waiting,
       count(*) FILTER (WHERE lease_expiry > now()) AS leased,
       count(*) FILTER (WHERE scheduled_for > now() AND scheduled_for <> 'infinity') AS retrying,
       count(*) FILTER (WHERE scheduled_for = 'infinity') AS parked,
       count(*) FILTER (WHERE (status & 32768) = 32768) AS failed,
       count(*) FILTER (WHERE attempts >= 10) AS poison,
       min(created_at)
FROM wh_outbox WHERE processed_at IS NULL;
SELECT count(*) FILTER (WHERE instance_id IS NULL AND scheduled_for IS NULL), count(*) FILTER (WHERE lease_expiry > now()),
       count(*) FILTER (WHERE scheduled_for > now()), count(*) FILTER (WHERE (status & 32768) = 32768), count(*) FILTER (WHERE attempts >= 10), min(received_at)
FROM wh_inbox_state WHERE processed_at IS NULL;
SELECT count(*) FILTER (WHERE instance_id IS NULL AND scheduled_for IS NULL), count(*) FILTER (WHERE lease_expiry > now()),
       count(*) FILTER (WHERE scheduled_for > now()), count(*) FILTER (WHERE (status & 32768) = 32768), count(*) FILTER (WHERE failures >= 10), min(created_at)
FROM wh_perspective_events WHERE processed_at IS NULL;
SELECT CASE WHEN recovery_status = 0 AND recovery_attempts >= coalesce(('{3,3,0,0,1,5,0,3}'::int[])[failure_reason], 1) THEN 2
            ELSE recovery_status END, count(*)
FROM wh_dead_letters GROUP BY 1;
SELECT count(*) OVER (), blocked.* FROM (
    SELECT h.stream_id, h.since, count(*) AS followers, min(w.created_at) AS oldest
    FROM (SELECT stream_id, min(created_at) AS since FROM wh_outbox
          WHERE scheduled_for > now() AND processed_at IS NULL AND coalesce_group IS NULL AND stream_id IS NOT NULL GROUP BY 1) AS h
    JOIN wh_outbox AS w ON w.stream_id = h.stream_id AND w.created_at > h.since
    WHERE w.processed_at IS NULL AND w.published_at IS NULL AND w.coalesce_group IS NULL
    GROUP BY 1, 2) AS blocked
ORDER BY since LIMIT 5;
SELECT * FROM wh_service_instances
