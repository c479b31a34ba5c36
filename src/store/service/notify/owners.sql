-- needs: wh_active_streams
-- Notifies the owner of each stream when the transaction commits.
-- $1 payload  $2 streams
SELECT pg_notify('wh_work_i_' || a.assigned_instance_id, $1)
FROM wh_active_streams AS a
WHERE a.stream_id = ANY ($2::uuid[]) AND a.assigned_instance_id IS NOT NULL
