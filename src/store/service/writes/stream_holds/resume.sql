-- Gives postponed rows their schedules back, unless someone has changed those in the meantime.
-- $1 keys  $2 their schedules  $3 the time until which they were postponed
UPDATE {table} AS w SET scheduled_for = before.scheduled_for
FROM unnest($1::uuid[], $2::timestamptz[]) AS before (id, scheduled_for)
WHERE w.{key} = ANY ($1) AND w.{key} = before.id AND w.scheduled_for = $3
