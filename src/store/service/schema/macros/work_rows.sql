-- Macros for the rows of the outbox, the inbox and the projections.

-- Whether the service may still postpone a received event or a projection item on purpose (facts §17.2).
is_idle_work($priority, $stored_at) :=
    ($priority >= min_idle_priority() AND $stored_at > now() - max_idle_wait()) IS TRUE;

-- Whether a row stays scheduled for longer than a change's transaction usually lasts.
is_scheduled_ahead($row) := ($row.scheduled_for > now() + interval '5 seconds') IS TRUE;

-- Whether a row's own state lets a worker claim it during a change's transaction.
could_be_claimed($row) :=
    $row.processed_at IS NULL AND NOT is_scheduled_ahead($row)
    AND ($row.instance_id IS NULL OR $row.lease_expiry < now()) IS TRUE;
