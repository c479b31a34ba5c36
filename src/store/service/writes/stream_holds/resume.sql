-- Gives postponed rows their schedules back, unless someone has changed those in the meantime.
UPDATE {table} AS w SET scheduled_for = before.scheduled_for
FROM unnest($keys::uuid[], $schedules::timestamptz[]) AS before (id, scheduled_for)
WHERE w.{key} = ANY ($keys) AND w.{key} = before.id AND w.scheduled_for = $postponed_until
