-- Counts the active schedules that are more than a minute late (facts §1.13), and returns the one that is due longest.
SELECT count(*) OVER () AS count, false AS partial, coalesce(s.schedule_key::text, s.schedule_id::text) AS name,
       s.next_fire_at AS since, s.stream_id, NULL::uuid AS message_id, NULL::int AS attempts
FROM wh_schedules AS s
WHERE is_active_schedule(s) AND s.next_fire_at < now() - interval '60 seconds'
  AND ($stream::uuid IS NULL OR s.stream_id = $stream)
ORDER BY s.next_fire_at, s.schedule_id
LIMIT 1
