-- Gives postponed rows their schedules and leases back, unless someone has changed those in the meantime.
UPDATE {table} AS w
SET scheduled_for = before.scheduled_for, instance_id = before.instance_id, lease_expiry = before.lease_expiry
FROM unnest($keys::uuid[], $schedules::timestamptz[], $instances::uuid[], $lease_ends::timestamptz[])
    AS before (id, scheduled_for, instance_id, lease_expiry)
WHERE w.{key} = ANY ($keys) AND w.{key} = before.id
  AND w.scheduled_for = greatest(before.scheduled_for, $postponed_until)
  AND CASE WHEN $with_lease THEN w.lease_expiry = $postponed_until
           ELSE w.lease_expiry IS NOT DISTINCT FROM before.lease_expiry END
