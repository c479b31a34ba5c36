-- Finds the required roles that have had no holder for five minutes (facts §1.19).
SELECT count(*) AS count, false AS partial, string_agg(r.role, ',' ORDER BY r.role) AS name, min(vacant.since) AS since,
       NULL::uuid AS stream_id, NULL::uuid AS message_id, NULL::int AS attempts
FROM wh_role_assignments AS r,
     LATERAL (
         SELECT CASE WHEN r.holder_instance_id IS NULL THEN r.last_vacated_at
                     ELSE coalesce(r.lease_expires_at, r.renewed_at, r.assigned_at) END
     ) AS vacant (since)
WHERE r.role IN ('maintainer', 'commit-stamper', 'partition-assigner')
  AND vacant.since < now() - interval '5 minutes'
  AND (r.holder_instance_id IS NULL OR NOT wh_role_is_held(r.role, r.holder_instance_id, r.epoch)
       -- A running statement keeps the role, but the function can't see one in a session that is hidden from us.
       AND NOT EXISTS (
           SELECT FROM pg_stat_get_activity(NULL) AS a WHERE a.pid = r.duty_backend_pid AND a.backend_start IS NULL))
