-- Notifies these instances when the transaction commits.
-- $1 payload  $2 instances
SELECT pg_notify('wh_work_i_' || instance_id, $1) FROM unnest($2::uuid[]) AS instance (instance_id)
