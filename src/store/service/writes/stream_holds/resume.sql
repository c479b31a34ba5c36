-- Gives postponed rows their schedules, leases and statuses back, unless someone has changed those in the meantime. They are
-- compared as one array, because a condition on the lease alone makes the planner expect one row, and loop.
UPDATE {table} AS w
SET scheduled_for = before.scheduled_for, instance_id = before.instance_id, lease_expiry = before.lease_expiry,
    status = before.status
FROM unnest($keys::uuid[], $schedules::timestamptz[], $instances::uuid[], $lease_ends::timestamptz[], $statuses::int[])
    AS before (id, scheduled_for, instance_id, lease_expiry, status)
WHERE w.{key} = ANY ($keys) AND w.{key} = before.id
  AND ARRAY[w.scheduled_for, w.lease_expiry] = ARRAY[
      greatest(before.scheduled_for, $postponed_until),
      CASE WHEN $with_lease THEN $postponed_until ELSE before.lease_expiry END
  ]
